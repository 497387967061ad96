#include "lib/logdir/report.h"

#include <stdlib.h>
#include <string.h>

#include "lib/text/array.h"

/* A file that is damaged throughout must not exhaust the memory. */
enum { ITEMS_MAX = 1000 };

void kw_report_consequence(struct kw_report *report, enum kw_effect effect, int64_t first, int64_t last,
			   const char *format, ...)
{
	size_t at = report->nconsequences;
	va_list ap;

	for (size_t i = 0; i < at && first >= 0; i++)
		if (report->consequences[i].effect == effect && report->consequences[i].first == first &&
		    report->consequences[i].last == last)
			return;
	if (at >= ITEMS_MAX && kw_report_has(report, effect))
		return;
	if (!KT_RESERVE(report->consequences, report->consequences_cap, at + 1)) {
		kt_fail(report->err, KT_ENOMEM, "out of memory");
		return;
	}
	for (report->nconsequences++; at > 0 && report->consequences[at - 1].effect > effect; at--)
		report->consequences[at] = report->consequences[at - 1];
	report->consequences[at] = (struct kw_consequence){.effect = effect, .first = first, .last = last};
	va_start(ap, format);
	vsnprintf(report->consequences[at].text, sizeof report->consequences->text, format, ap);
	va_end(ap);
	kt_clean(report->consequences[at].text);
}

void kw_report_finding(struct kw_report *report, enum kw_remedy remedy, const char *file, const char *format, ...)
{
	size_t at = report->nfindings;
	va_list ap;

	if (at >= ITEMS_MAX && kw_report_mentions(report, file))
		return;
	if (!KT_RESERVE(report->findings, report->findings_cap, at + 1)) {
		kt_fail(report->err, KT_ENOMEM, "out of memory");
		return;
	}
	for (report->nfindings++; at > 0 && report->findings[at - 1].remedy > remedy; at--)
		report->findings[at] = report->findings[at - 1];
	report->findings[at].remedy = remedy;
	snprintf(report->findings[at].file, sizeof report->findings->file, "%s", basename(file));
	va_start(ap, format);
	vsnprintf(report->findings[at].text, sizeof report->findings->text, format, ap);
	va_end(ap);
	kt_clean(report->findings[at].text);
}

void kw_report_no_start(struct kw_report *report, const char *format, ...)
{
	char why[sizeof report->consequences->text];
	va_list ap;

	va_start(ap, format);
	vsnprintf(why, sizeof why, format, ap);
	va_end(ap);
	if (!kw_report_has(report, KW_EFFECT_NO_START))
		kw_report_consequence(report, KW_EFFECT_NO_START, -1, -1, "Kafka will not start: %s", why);
}

void kw_report_note(struct kw_report *report, const char *format, ...)
{
	size_t at = strlen(report->note);
	va_list ap;

	if (at > 0)
		snprintf(report->note + at, sizeof report->note - at, ". Also, ");
	at = strlen(report->note);
	va_start(ap, format);
	vsnprintf(report->note + at, sizeof report->note - at, format, ap);
	va_end(ap);
}

bool kw_report_has(const struct kw_report *report, enum kw_effect effect)
{
	for (size_t i = 0; i < report->nconsequences; i++)
		if (report->consequences[i].effect == effect)
			return true;
	return false;
}

bool kw_report_has_remedy(const struct kw_report *report, enum kw_remedy remedy)
{
	for (size_t i = 0; i < report->nfindings; i++)
		if (report->findings[i].remedy == remedy)
			return true;
	return false;
}

bool kw_report_mentions(const struct kw_report *report, const char *file)
{
	for (size_t i = 0; i < report->nfindings; i++)
		if (strcmp(report->findings[i].file, basename(file)) == 0)
			return true;
	return false;
}

void kw_report_fini(struct kw_report *report)
{
	free(report->consequences);
	free(report->findings);
	*report = (struct kw_report){0};
}
