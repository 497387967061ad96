#include "conformance/suite/family.h"

#include <string.h>

/* The other families have no flags. */
static const struct {
	const char *name;
	unsigned flags;
} families[] = {
	{"sanity", CF_FAMILY_BASICS},
	{CF_SETUP, CF_FAMILY_SETUP},
	{CF_CLAIMS, CF_FAMILY_CLAIMS},
	{CF_INVARIANTS, CF_FAMILY_INVARIANTS},
	{"policy", CF_FAMILY_POLICY},
	{"aged", CF_FAMILY_NEEDS_RETENTION},
	{"authentication", CF_FAMILY_NO_MUTANTS}, /* no mutant concerns logins */
	{"authorization", CF_FAMILY_NEEDS_AUTHORIZER},
	{"client", CF_FAMILY_CLIENTS | CF_FAMILY_NO_MUTANTS}, /* mutants' deadlines are too short for them */
	{"compaction", CF_FAMILY_AWAITS_TIMERS},
	{"config", CF_FAMILY_UPGRADES},
	{"configs", CF_FAMILY_CONFIGS},
	{"crossed", CF_FAMILY_SHARES_RESTARTS},
	{"durability", CF_FAMILY_DURABILITY},
	{"frames", CF_FAMILY_MAY_CRASH},
	{"groups", CF_FAMILY_AWAITS_TIMERS},
	{"mvconfig", CF_FAMILY_UPGRADES | CF_FAMILY_CONFIG_LEVELS},
	{"observer", CF_FAMILY_OBSERVERS},
	{"records", CF_FAMILY_RECORDS},
	{"share", CF_FAMILY_AWAITS_TIMERS},
	{"validators", CF_FAMILY_VALIDATORS},
};

unsigned cf_family_flags(const char *id)
{
	size_t length = strcspn(id, ".*?[");

	for (size_t i = 0; i < sizeof families / sizeof *families; i++)
		if (strncmp(families[i].name, id, length) == 0 && !families[i].name[length])
			return families[i].flags;
	return 0;
}

unsigned cf_family_flags_of(const char *id, const char *requirement)
{
	unsigned own = cf_family_flags(id), tested = requirement ? cf_family_flags(requirement) : own;

	if ((own | tested) & CF_FAMILY_ROLES)
		return own;
	return tested | (tested & CF_FAMILY_SUBJECTS ? own & ~(unsigned)CF_FAMILY_SUBJECTS : own);
}

bool cf_is_opening_case(const char *id)
{
	return strcmp(id, CF_SANITY_CASE) == 0;
}

bool cf_is_records_basic(const char *id)
{
	return strcmp(id, "sanity.records") == 0;
}
