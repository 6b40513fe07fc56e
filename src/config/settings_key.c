#include "settings_table.h"

/* How @key stands to a row's key: the same, or a beginning of it, or something else. */
enum relation { OTHER, BEGINNING, SAME };

static enum relation relate(const struct setting *setting, struct str key)
{
	struct str pattern = str_c(setting->doc.key), want, part;

	while (key.n > 0) {
		if (pattern.n == 0)
			return setting->kind == SETTING_OPTIONS ? SAME : OTHER;
		(void)str_part(&pattern, ".", &want);
		(void)str_part(&key, ".", &part);
		if (part.n == 0 || !(str_is(want, "NAME") || str_eq(want, part)))
			return OTHER;
	}
	return pattern.n || setting->kind == SETTING_OPTIONS ? BEGINNING : SAME;
}

int setting_index(struct str key)
{
	for (int i = 0; setting_at(i); i++) {
		if (relate(setting_at(i), key) == SAME)
			return i;
	}
	return -1;
}

bool setting_is_section(struct str key)
{
	for (int i = 0; setting_at(i); i++) {
		if (relate(setting_at(i), key) == BEGINNING)
			return true;
	}
	return false;
}

struct str setting_name(struct str key)
{
	struct str section, name = {NULL, 0};

	(void)str_part(&key, ".", &section);
	if (str_is(section, "providers") || str_is(section, "models"))
		(void)str_part(&key, ".", &name);
	return name;
}

struct str setting_key(struct arena *a, const struct setting *setting, struct str name)
{
	struct str key = str_c(setting->doc.key);
	int64_t at = str_find(key, STR_OF("NAME"), 0);

	if (at < 0)
		return key;
	return arena_printf(a, "%.*s%.*s%s", (int)at, key.p, STR_ARG(name), key.p + at + 4);
}
