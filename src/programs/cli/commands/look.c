// SPDX-License-Identifier: MIT
#include "programs/cli/commands/look.h"

#include <weft/history.h>

#include "programs/cli/source/source.h"

int look_open(struct look *look, const struct arguments *arguments, const char *option,
              enum time_end end)
{
    *look = (struct look){.arguments = arguments, .name = arguments_word(arguments, 1)};
    weft_buffer_init(&look->version, NULL);
    times_init(&look->times, NULL);
    int code = source_fetch_times(&look->doc, &look->times, arguments);
    return code == EXIT_FINE ? version_read(&look->version, look->doc, &look->times, look->name,
                                            option, arguments_value(arguments, option), end)
                             : code;
}

void look_close(struct look *look)
{
    weft_doc_destroy(look->doc);
    times_finish(&look->times);
    weft_buffer_finish(&look->version);
}

int look_at(struct look *look, struct weft_buffer *text, const struct arguments *arguments)
{
    int code = look_open(look, arguments, "at", TIME_LAST);
    if (code == EXIT_FINE)
        code = version_check_begun(look->doc, &look->version, look->name, "at",
                                   arguments_value(arguments, "at"));
    return code == EXIT_FINE ? print_status_error(weft_doc_text_at(
                                   text, look->doc, look->version.data, look->version.size))
                             : code;
}
