#include "fakebroker/hooks/profile/symbols.h"

#include <dlfcn.h>
#include <dwarf.h>
#include <elfutils/libdwfl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "fakebroker/hooks/plugin.h"
#include "fakebroker/hooks/utf8.h"

/* clang-format off */
#define LIBDW_FUNCTIONS(X) \
	X(dwfl_begin) X(dwfl_end) X(dwfl_linux_proc_find_elf) X(dwfl_linux_proc_maps_report) X(dwfl_report_end) \
	X(dwfl_addrmodule) X(dwfl_module_info) X(dwfl_module_addrname) X(dwfl_module_nextcu) X(dwarf_haspc) \
	X(dwarf_child) X(dwarf_siblingof) X(dwarf_tag) X(dwarf_diename) X(dwarf_attr) X(dwarf_formudata) \
	X(dwarf_getsrc_die) X(dwarf_lineno) X(dwarf_linesrc) X(dwarf_getsrcfiles) X(dwarf_filesrc)
/* clang-format on */

enum { NAME_SIZE = 256, INLINED_MAX = 32 };

static struct {
#define FB_X(name) __typeof__(name) *(name);
	LIBDW_FUNCTIONS(FB_X)
#undef FB_X
} dw;

struct fb_symbols {
	Dwfl_Callbacks callbacks;
	Dwfl *dwfl;
	json_t *cache; /* the frames of each address */
	json_t *notes;
};

struct location {
	const char *file; /* NULL: unknown */
	int line;
};

static int load_libdw(struct kt_err *err)
{
	void *library = dlopen("libdw.so.1", RTLD_NOW | RTLD_LOCAL);
	bool found = library != NULL;

#define FB_X(name) found = found && (*(void **)&dw.name = dlsym(library, #name));
	LIBDW_FUNCTIONS(FB_X)
#undef FB_X
	return found ? 0 : kt_fail(err, KT_ESYS, "cannot load libdw (package libdw1): %s", dlerror());
}

static int find_no_debug_file(Dwfl_Module *module, void **data, const char *name, Dwarf_Addr base, const char *file,
			      const char *link, GElf_Word crc, char **found)
{
	(void)module, (void)data, (void)name, (void)base, (void)file, (void)link, (void)crc, (void)found;
	return -1;
}

static int read_mappings(Dwfl *dwfl, struct kt_err *err)
{
	FILE *maps = fopen("/proc/self/maps", "re");
	bool ok = maps && dw.dwfl_linux_proc_maps_report(dwfl, maps) == 0 && dw.dwfl_report_end(dwfl, NULL, NULL) == 0;

	if (maps)
		fclose(maps);
	return ok ? 0 : kt_fail(err, KT_ESYS, "cannot read the broker's mappings from /proc/self/maps");
}

struct fb_symbols *fb_symbols_open(json_t *notes, struct kt_err *err)
{
	struct fb_symbols *symbols;

	if (load_libdw(err))
		return NULL;
	symbols = calloc(1, sizeof *symbols);
	if (!symbols) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	symbols->callbacks.find_elf = dw.dwfl_linux_proc_find_elf;
	symbols->callbacks.find_debuginfo = find_no_debug_file;
	symbols->dwfl = dw.dwfl_begin(&symbols->callbacks);
	symbols->cache = json_object();
	symbols->notes = notes;
	if (symbols->dwfl && read_mappings(symbols->dwfl, err) == 0)
		return symbols;
	kt_fail(err, KT_ENOMEM, "out of memory");
	fb_symbols_close(symbols);
	return NULL;
}

void fb_symbols_close(struct fb_symbols *symbols)
{
	dw.dwfl_end(symbols->dwfl);
	json_decref(symbols->cache);
	free(symbols);
}

/* NULL for an address that no file is mapped at, for which libdw may return a neighbour. */
static Dwfl_Module *module_at(const struct fb_symbols *symbols, uintptr_t address)
{
	Dwfl_Module *module = dw.dwfl_addrmodule(symbols->dwfl, address);
	Dwarf_Addr start = 0, end = 0;

	dw.dwfl_module_info(module, NULL, &start, &end, NULL, NULL, NULL, NULL);
	return start <= address && address < end ? module : NULL;
}

static const char *path_of(Dwfl_Module *module)
{
	return module ? dw.dwfl_module_info(module, NULL, NULL, NULL, NULL, NULL, NULL, NULL) : "unknown";
}

/* Names in a binary need not be UTF-8. */
static json_t *text_json(const char *text)
{
	char copy[NAME_SIZE];

	snprintf(copy, sizeof copy, "%s", text);
	fb_utf8_mend(copy);
	return json_string(copy);
}

static json_t *frame_json(const char *name, bool own, struct location location)
{
	json_t *frame = json_pack("{s:o, s:b}", "name", text_json(name), "own", own);

	if (own && location.file) {
		json_object_set_new(frame, "file", text_json(basename(location.file)));
		json_object_set_new(frame, "line", json_integer(location.line));
	}
	return frame;
}

/* ---- debug information ---- */

/* Tries each unit, because clang writes no index of addresses. */
static Dwarf_Die *find_unit(Dwfl_Module *module, uintptr_t address, Dwarf_Addr *bias)
{
	Dwarf_Die *unit = dw.dwfl_module_nextcu(module, NULL, bias);

	while (unit && dw.dwarf_haspc(unit, address - *bias) <= 0)
		unit = dw.dwfl_module_nextcu(module, unit, bias);
	return unit;
}

/* Appends the nested functions that contain pc to the n that were found so far, and returns their new number. */
static size_t find_functions(Dwarf_Die *scope, Dwarf_Addr pc, Dwarf_Die functions[INLINED_MAX], size_t n)
{
	Dwarf_Die child;

	for (int end = dw.dwarf_child(scope, &child); !end && n < INLINED_MAX;
	     end = dw.dwarf_siblingof(&child, &child)) {
		int tag = dw.dwarf_tag(&child);

		if (tag == DW_TAG_namespace)
			n = find_functions(&child, pc, functions, n);
		if (dw.dwarf_haspc(&child, pc) <= 0)
			continue;
		if (tag == DW_TAG_subprogram || tag == DW_TAG_inlined_subroutine)
			functions[n++] = child;
		return find_functions(&child, pc, functions, n);
	}
	return n;
}

static struct location location_at(Dwarf_Die *unit, Dwarf_Addr pc)
{
	Dwarf_Line *line = dw.dwarf_getsrc_die(unit, pc);
	struct location location = {.file = dw.dwarf_linesrc(line, NULL, NULL)};

	dw.dwarf_lineno(line, &location.line);
	return location;
}

static struct location call_site(Dwarf_Die *unit, Dwarf_Die *inlined)
{
	Dwarf_Attribute attribute;
	Dwarf_Word file, line;
	Dwarf_Files *files;

	if (dw.dwarf_formudata(dw.dwarf_attr(inlined, DW_AT_call_file, &attribute), &file) ||
	    dw.dwarf_formudata(dw.dwarf_attr(inlined, DW_AT_call_line, &attribute), &line) ||
	    dw.dwarf_getsrcfiles(unit, &files, NULL))
		return (struct location){0};
	return (struct location){dw.dwarf_filesrc(files, file, NULL, NULL), (int)line};
}

/* Functions such as atoi() or those of std::map are compiled into the plugin, but are not its author's. */
static bool is_system_header(const char *file)
{
	return file && strncmp(file, "/usr/", strlen("/usr/")) == 0 && strstr(file, "/include/");
}

static void add_source_frames(Dwfl_Module *module, uintptr_t address, json_t *frames)
{
	Dwarf_Addr bias = 0;
	Dwarf_Die functions[INLINED_MAX], *unit = find_unit(module, address, &bias);
	size_t n = unit ? find_functions(unit, address - bias, functions, 0) : 0;

	for (size_t i = 0; i < n; i++) {
		struct location at = i + 1 < n ? call_site(unit, &functions[i + 1]) : location_at(unit, address - bias);
		const char *name = dw.dwarf_diename(&functions[i]);

		if (name)
			json_array_append_new(frames, frame_json(name, !is_system_header(at.file), at));
	}
}

/* ---- stacks ---- */

static void add_note(struct fb_symbols *symbols, const char *text)
{
	json_t *note;
	size_t i;

	json_array_foreach (symbols->notes, i, note)
		if (strcmp(json_string_value(note), text) == 0)
			return;
	json_array_append_new(symbols->notes, json_string(text));
}

/* In a plugin that has symbols, code without one is a linker's stub, which counts for its caller. */
static json_t *symbol_frame(Dwfl_Module *module, uintptr_t address, bool own)
{
	const char *name = dw.dwfl_module_addrname(module, address);
	char unnamed[NAME_SIZE];

	snprintf(unnamed, sizeof unnamed, "[%s]", basename(path_of(module)));
	return frame_json(name ? name : unnamed, own && name && !strstr(name, "$plt"), (struct location){0});
}

/* Returns a borrowed array. */
static json_t *frames_at(struct fb_symbols *symbols, uintptr_t address, const Dwfl_Module *plugin)
{
	Dwfl_Module *module = module_at(symbols, address);
	bool own = module == plugin;
	json_t *frames;
	char key[32];

	snprintf(key, sizeof key, "%" PRIxPTR " %d", address, own);
	if (json_object_get(symbols->cache, key))
		return json_object_get(symbols->cache, key);
	frames = json_array();
	if (own)
		add_source_frames(module, address, frames);
	if (json_array_size(frames) == 0)
		json_array_append_new(frames, symbol_frame(module, address, own));
	return json_object_set_new(symbols->cache, key, frames) == 0 ? frames : NULL;
}

/* The frame for a sample without a named function of the plugin, as after a tail call or in a stripped file. */
static json_t *entry_frame(Dwfl_Module *plugin, uintptr_t entry)
{
	json_t *frame = symbol_frame(plugin, entry, true);

	json_object_set_new(frame, "own", json_true());
	return frame;
}

static bool has_own_frame(const json_t *frames)
{
	for (size_t i = 0; i < json_array_size(frames); i++)
		if (json_is_true(json_object_get(json_array_get(frames, i), "own")))
			return true;
	return false;
}

static void check_symbols(struct fb_symbols *symbols, Dwfl_Module *plugin, uintptr_t entry)
{
	char text[NAME_SIZE];
	Dwarf_Addr bias;

	if (dw.dwfl_module_nextcu(plugin, NULL, &bias))
		return;
	snprintf(text, sizeof text, "%s %s: build it with -g, and do not strip it", basename(path_of(plugin)),
		 dw.dwfl_module_addrname(plugin, entry) ? "has no debug information, "
							  "so lines and inlined functions are missing"
							: "is stripped, so its functions have no names");
	fb_utf8_mend(text);
	add_note(symbols, text);
}

json_t *fb_symbols_resolve(struct fb_symbols *symbols, const struct fb_stack *stack)
{
	json_t *frames = json_array();
	uintptr_t entry = stack->hook;
	size_t depth = stack->depth;
	Dwfl_Module *plugin;

	/* A background thread's stack begins at its outermost frame in a plugin. */
	while (!entry && depth > 0) {
		if (fb_plugin_is_loaded(path_of(module_at(symbols, stack->addresses[depth - 1]))))
			entry = stack->addresses[depth - 1];
		else
			depth--;
	}
	plugin = module_at(symbols, entry);
	if (stack->hook && !plugin)
		add_note(symbols, "a plugin was unloaded during the profile, so its samples are missing");
	if (!plugin || depth == 0)
		return frames;
	check_symbols(symbols, plugin, entry);
	while (depth > 0)
		json_array_extend(frames, frames_at(symbols, stack->addresses[--depth], plugin));
	if (!has_own_frame(frames))
		json_array_insert_new(frames, 0, entry_frame(plugin, entry));
	return frames;
}
