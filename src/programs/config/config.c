// SPDX-License-Identifier: MIT
// Collects the settings from each source. The source with the highest priority wins.
#include "programs/config/config.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <ini.h>

#include "programs/config/config_value.h"

#define PREFIX "WEFT_"
#define OPTIONS_MAX 64
#define WHERE_BYTES 300

/// The setting of one option from one source.
struct setting {
    char *values[CONFIG_LIST_MAX]; // owned; a single value unless the option is a list
    size_t count;
    uint64_t number; // value of a number, switch or choice
    char *where;     // owned; where the latest value was set
};

struct config {
    struct setting settings[OPTIONS_MAX][CONFIG_SOURCES];
    char warning[CONFIG_ERROR_BYTES];
};

struct config *config_create(void)
{
    size_t count;
    config_table(&count);
    assert(count <= OPTIONS_MAX);
    return calloc(1, sizeof(struct config));
}

void config_destroy(struct config *config)
{
    if (!config)
        return;
    for (size_t i = 0; i < OPTIONS_MAX; i++) {
        for (int source = 0; source < CONFIG_SOURCES; source++) {
            struct setting *setting = &config->settings[i][source];
            for (size_t v = 0; v < setting->count; v++)
                free(setting->values[v]);
            free(setting->where);
        }
    }
    free(config);
}

static size_t index_of(const struct config_option *option)
{
    size_t count;
    return (size_t)(option - config_table(&count));
}

bool config_set(struct config *config, const struct config_option *option,
                enum config_source source, const char *value, const char *where, char *error)
{
    struct setting *setting = &config->settings[index_of(option)][source];
    uint64_t number = 0;
    if (!config_value_parse(&number, option, value, error))
        return false;
    if (setting->count > 0 && option->kind != CONFIG_LIST) {
        snprintf(error, CONFIG_ERROR_BYTES, "%s is set twice", option->name);
        return false;
    }
    if (setting->count == CONFIG_LIST_MAX) {
        snprintf(error, CONFIG_ERROR_BYTES, "%s: at most %d are allowed", option->name,
                 CONFIG_LIST_MAX);
        return false;
    }
    if (value[0] == '\0') {
        snprintf(error, CONFIG_ERROR_BYTES, "%s has no value", option->name);
        return false;
    }
    char *copy = strdup(value);
    char *place = strdup(where);
    if (!copy || !place) {
        free(copy);
        free(place);
        snprintf(error, CONFIG_ERROR_BYTES, "out of memory");
        return false;
    }
    setting->values[setting->count++] = copy;
    setting->number = number;
    free(setting->where);
    setting->where = place;
    return true;
}

/// Sets a list from one text whose items are separated by spaces or commas.
static bool set_items(struct config *config, const struct config_option *option,
                      enum config_source source, const char *value, const char *where, char *error)
{
    if (option->kind != CONFIG_LIST)
        return config_set(config, option, source, value, where, error);
    while (*value != '\0') {
        size_t size = strcspn(value, " ,");
        if (size > 0) {
            char *item = strndup(value, size);
            bool set = item && config_set(config, option, source, item, where, error);
            free(item);
            if (!set)
                return false;
        }
        value += size + (value[size] != '\0');
    }
    return true;
}

// ------------------------------------------------------------------------------------- environment

/// Returns whether a variable belongs to other commands, tests or their tools.
static bool known_to_others(const char *name, size_t size)
{
    static const char *const whole[] = {"TRACES", "SEED", "ROUNDS", "CONFIG", "TOKEN", "URL"};
    static const char *const begin[] = {"DEBUG_", "RECORDER"};
    for (size_t i = 0; i < sizeof(whole) / sizeof(whole[0]); i++)
        if (strlen(whole[i]) == size && memcmp(name, whole[i], size) == 0)
            return true;
    for (size_t i = 0; i < sizeof(begin) / sizeof(begin[0]); i++) {
        size_t length = strlen(begin[i]);
        if (size >= length && memcmp(name, begin[i], length) == 0)
            return true;
    }
    return false;
}

/// Returns the option that a variable names. Also understands <NAME>_FILE for files with secrets.
static const struct config_option *option_of_variable(char *name)
{
    const struct config_option *option = config_find(name);
    char *suffix = strrchr(name, '_');
    if (option || !suffix || strcmp(suffix, "_FILE") != 0)
        return option;
    *suffix = '\0';
    option = config_find(name);
    *suffix = '_';
    return option && option->secret_file ? option : NULL;
}

static const char *nearest_option(const char *name)
{
    const char *names[OPTIONS_MAX];
    size_t count;
    size_t shown = 0;
    const struct config_option *options = config_table(&count);
    for (size_t i = 0; i < count; i++)
        if (!options[i].hidden)
            names[shown++] = options[i].name;
    return config_nearest(name, names, shown);
}

static void upper(char *text)
{
    for (; *text != '\0'; text++)
        *text = (char)toupper((unsigned char)*text);
}

static void print_unknown_variable(char *error, const char *name)
{
    char small[80];
    snprintf(small, sizeof(small), "%s", name);
    for (char *at = small; *at != '\0'; at++)
        *at = (char)tolower((unsigned char)*at);
    const char *nearest = nearest_option(small);
    if (!nearest) {
        snprintf(error, CONFIG_ERROR_BYTES, "unknown variable " PREFIX "%.80s", name);
        return;
    }
    snprintf(small, sizeof(small), "%s", nearest);
    upper(small);
    snprintf(error, CONFIG_ERROR_BYTES,
             "unknown variable " PREFIX "%.80s; did you mean " PREFIX "%s?", name, small);
}

bool config_read_environment(struct config *config, char *const *environment, char *error)
{
    for (; *environment; environment++) {
        const char *variable = *environment;
        const char *equals = strchr(variable, '=');
        if (!equals || strncmp(variable, PREFIX, strlen(PREFIX)) != 0)
            continue;
        const char *name = variable + strlen(PREFIX);
        size_t size = (size_t)(equals - name);
        char text[80];
        snprintf(text, sizeof(text), "%.*s", (int)size, name);
        const struct config_option *option = size < sizeof(text) ? option_of_variable(text) : NULL;
        if (!option && known_to_others(name, size))
            continue;
        if (!option) {
            print_unknown_variable(error, text);
            return false;
        }
        char where[WHERE_BYTES];
        snprintf(where, sizeof(where), PREFIX "%s", text);
        char reason[CONFIG_ERROR_BYTES];
        if (!set_items(config, option, CONFIG_ENVIRONMENT, equals + 1, where, reason)) {
            snprintf(error, CONFIG_ERROR_BYTES, "%.100s: %.400s", where, reason);
            return false;
        }
    }
    return true;
}

const char *config_file_of_environment(char *const *environment)
{
    static const char name[] = PREFIX "CONFIG=";
    for (; *environment; environment++)
        if (strncmp(*environment, name, sizeof(name) - 1) == 0)
            return *environment + sizeof(name) - 1;
    return NULL;
}

// -------------------------------------------------------------------------------------------- file

struct reading {
    struct config *config;
    const char *path;
    char error[CONFIG_ERROR_BYTES]; // for the first invalid line
};

/// Removes the comment from a value, and the quotes around it or around each item of a list.
static void clean_value(char *value)
{
    char *to = value;
    char *end = value; // of what is more than spaces
    bool follows_space = true;
    for (const char *at = value; *at != '\0' && !(*at == '#' && follows_space);) {
        const char *closing = follows_space && strchr("\"'", *at) ? strchr(at + 1, *at) : NULL;
        if (closing && strchr(" \t,", closing[1])) {
            size_t size = (size_t)(closing - at - 1);
            end = to = (char *)memmove(to, at + 1, size) + size;
            at = closing + 1;
            follows_space = false;
        } else {
            follows_space = isblank((unsigned char)*at);
            *to++ = *at++;
            end = follows_space ? end : to;
        }
    }
    *end = '\0';
}

/// Handles one line for inih. Returns 0 for an error; ini_parse() then returns the line number.
static int take_line(void *context, const char *section, const char *name, const char *value)
{
    struct reading *reading = context;
    char error[CONFIG_ERROR_BYTES];
    char cleaned[PATH_MAX];
    if (reading->error[0] != '\0')
        return 0;
    snprintf(cleaned, sizeof(cleaned), "%s", value);
    clean_value(cleaned);
    const struct config_option *option = config_find(name);
    if (section[0] != '\0') {
        snprintf(error, sizeof(error), "section [%.80s]: the configuration file has no sections",
                 section);
    } else if (!option) {
        const char *nearest = nearest_option(name);
        if (!nearest)
            snprintf(error, sizeof(error), "unknown key \"%.80s\"", name);
        else
            snprintf(error, sizeof(error), "unknown key \"%.80s\"; did you mean \"%s\"?", name,
                     nearest);
    } else if ((value[0] == '"' || value[0] == '\'') && !strchr(value + 1, value[0])) {
        snprintf(error, sizeof(error),
                 "the quote is not closed; \" ;\" begins a comment even there");
    } else if (set_items(reading->config, option, CONFIG_FILE, cleaned, reading->path, error)) {
        return 1;
    }
    memcpy(reading->error, error, sizeof(error));
    return 0;
}

/// Text from a web page can have no-break spaces around keys and values. They become plain ones.
static void tidy_spaces(char *text)
{
    static const char no_break[] = "\u00a0";
    for (char *at = text; (at = strstr(at, no_break)); at += 2)
        if (at == text || strchr("\r\n\t =,", at[-1]) || strchr("\r\n\t =#;", at[2]) ||
            strncmp(at + 2, no_break, 2) == 0)
            memset(at, ' ', 2);
}

/// Ends all lines with "\n", and removes the spaces before a key. inih takes any indented line for
/// more items of the list above it.
static void tidy_lines(char *text)
{
    char *to = text;
    for (const char *at = text; *at != '\0';) {
        const char *key = at + strspn(at, " \t");
        const char *after = key + strspn(key, "abcdefghijklmnopqrstuvwxyz_-");
        at = after[strspn(after, " \t")] == '=' ? key : at;
        size_t size = strcspn(at, "\r\n");
        to = (char *)memmove(to, at, size) + size;
        at += size;
        if (*at != '\0') {
            at += at[0] == '\r' && at[1] == '\n' ? 2 : 1;
            *to++ = '\n';
        }
    }
    *to = '\0';
}

static int take_data(void *context, const char *section, const char *name, const char *value)
{
    (void)section;
    if (config_find(name) == config_find("data"))
        snprintf(context, PATH_MAX, "%s", value);
    return 1;
}

/// Up to 1.5.0, a comment or quotes became a part of the data directory's name, and lines that end
/// with CR were not read. A node that has its data there stays there, and does not come up empty.
static bool keep_directory(struct config *config, const char *literal)
{
    struct setting *settings = config->settings[index_of(config_find("data"))];
    char **meant = &settings[CONFIG_FILE].values[0];
    char file[PATH_MAX + 16];
    snprintf(file, sizeof(file), "%s/data.mdb", literal);
    if (!*meant || literal[0] == '\0' || strcmp(*meant, literal) == 0 ||
        settings[CONFIG_FLAG].count > 0 || settings[CONFIG_ENVIRONMENT].count > 0 ||
        access(file, F_OK) != 0)
        return true;
    snprintf(config->warning, sizeof(config->warning),
             "the data directory stays <%.150s>, where an earlier version has put it; to use "
             "<%.150s>, stop the node and move it there",
             literal, *meant);
    free(*meant);
    *meant = strdup(literal);
    return *meant != NULL;
}

const char *config_warning(const struct config *config)
{
    return config->warning[0] != '\0' ? config->warning : NULL;
}

/// Reads a text file, which may be a pipe.
/// @return Owned by the caller; NULL with errno.
static char *read_all(const char *path)
{
    char *text = NULL;
    FILE *file = fopen(path, "re");
    if (!file)
        return NULL;
    if (getdelim(&text, &(size_t){0}, '\0', file) < 0) {
        free(text);
        text = ferror(file) ? NULL : strdup("");
    }
    fclose(file);
    return text;
}

bool config_read_file(struct config *config, const char *path, char *error)
{
    struct reading reading = {.config = config, .path = path};
    char literal[PATH_MAX] = "";
    char *text = read_all(path);
    int line = -1;
    if (text) {
        const char *line_end = strpbrk(text, "\r\n");
        if (line_end && line_end[0] == '\r' && line_end[1] != '\n')
            snprintf(literal, sizeof(literal), "%s", config_find("data")->text);
        ini_parse_string(text, take_data, literal);
        tidy_spaces(text);
        tidy_lines(text);
        line = ini_parse_string(text, take_line, &reading);
        free(text);
    }
    if (line == 0 && keep_directory(config, literal))
        return true;
    if (line <= 0)
        snprintf(error, CONFIG_ERROR_BYTES, "%.200s: %s", path, strerror(errno));
    else if (reading.error[0] == '\0')
        snprintf(error, CONFIG_ERROR_BYTES, "%.200s:%d: must look like key = value", path, line);
    else
        snprintf(error, CONFIG_ERROR_BYTES, "%.100s:%d: %.380s", path, line, reading.error);
    return false;
}

// ------------------------------------------------------------------------------ effective settings

/// Returns the setting with the highest priority, or NULL when the default applies.
static const struct setting *effective(const struct config *config, size_t index,
                                       enum config_source *source_out)
{
    for (int source = CONFIG_SOURCES - 1; source > CONFIG_DEFAULT; source--) {
        if (config->settings[index][source].count > 0) {
            *source_out = (enum config_source)source;
            return &config->settings[index][source];
        }
    }
    *source_out = CONFIG_DEFAULT;
    return NULL;
}

static void store_number(uint8_t *field, size_t width, uint64_t number)
{
    uint32_t small = (uint32_t)number;
    bool yes = number != 0;
    if (width == sizeof(number))
        memcpy(field, &number, width);
    else if (width == sizeof(small))
        memcpy(field, &small, width);
    else if (width == sizeof(yes))
        memcpy(field, &yes, width);
    else
        assert(false && "a width that no field has");
}

struct serve_options config_options(const struct config *config)
{
    struct serve_options options;
    size_t count;
    const struct config_option *table = config_table(&count);
    memset(&options, 0, sizeof(options));
    for (size_t i = 0; i < count; i++) {
        enum config_source source;
        const struct setting *setting = effective(config, i, &source);
        uint8_t *field = (uint8_t *)&options + table[i].offset;
        if (table[i].kind == CONFIG_TEXT) {
            const char *text = setting ? setting->values[0] : table[i].text;
            memcpy(field, &text, sizeof(text));
        } else if (table[i].kind == CONFIG_LIST) {
            const char *const *values = setting ? (const char *const *)setting->values : NULL;
            size_t length = setting ? setting->count : 0;
            memcpy(field, &values, sizeof(values));
            memcpy((uint8_t *)&options + table[i].count_offset, &length, sizeof(length));
        } else {
            store_number(field, table[i].width, setting ? setting->number : table[i].number);
        }
    }
    return options;
}

static void visit_option(const struct config_option *option, const struct setting *setting,
                         enum config_source source,
                         void (*visit)(void *context, const struct config_option *option,
                                       const char *value, enum config_source source,
                                       const char *where),
                         void *context)
{
    char text[CONFIG_LIST_MAX * 64];
    const char *where = setting ? setting->where : "";
    text[0] = '\0';
    if (option->kind == CONFIG_LIST) {
        size_t used = 0;
        for (size_t i = 0; setting && i < setting->count && used < sizeof(text); i++)
            used += (size_t)snprintf(text + used, sizeof(text) - used, "%s%s", i > 0 ? " " : "",
                                     setting->values[i]);
    } else if (option->kind == CONFIG_TEXT) {
        const char *value = setting ? setting->values[0] : option->text;
        visit(context, option, value ? value : "", source, where);
        return;
    } else {
        config_value_format(text, option, setting ? setting->number : option->number);
    }
    visit(context, option, text, source, where);
}

void config_visit(const struct config *config,
                  void (*visit)(void *context, const struct config_option *option,
                                const char *value, enum config_source source, const char *where),
                  void *context)
{
    size_t count;
    const struct config_option *table = config_table(&count);
    for (size_t i = 0; i < count; i++) {
        enum config_source source;
        const struct setting *setting = effective(config, i, &source);
        if (!table[i].hidden || setting)
            visit_option(&table[i], setting, source, visit, context);
    }
}
