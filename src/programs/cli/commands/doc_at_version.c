// SPDX-License-Identifier: MIT
#include "programs/cli/commands/doc_at_version.h"

#include <weft/history.h>

#include "programs/cli/source/source.h"

int doc_at_version_open(struct doc_at_version *view, const struct arguments *arguments,
                        const char *option, enum time_end end, bool needs_times)
{
    *view = (struct doc_at_version){.arguments = arguments, .name = arguments_word(arguments, 1)};
    weft_buffer_init(&view->version, NULL);
    times_init(&view->times, NULL);
    needs_times |= version_is_time(arguments_value(arguments, option));
    int code = source_fetch_times(&view->doc, needs_times ? &view->times : NULL, arguments);
    return code == EXIT_OK ? version_read(&view->version, view->doc, &view->times, view->name,
                                          option, arguments_value(arguments, option), end)
                           : code;
}

void doc_at_version_close(struct doc_at_version *view)
{
    weft_doc_destroy(view->doc);
    times_finish(&view->times);
    weft_buffer_finish(&view->version);
}

int doc_at_version_read(struct doc_at_version *view, struct weft_buffer *text,
                        const struct arguments *arguments, bool needs_times)
{
    int code = doc_at_version_open(view, arguments, "at", TIME_LAST, needs_times);
    if (code == EXIT_OK)
        code = version_check_begun(view->doc, &view->version, view->name, "at",
                                   arguments_value(arguments, "at"));
    return code == EXIT_OK ? print_status_error(weft_doc_text_at(
                                 text, view->doc, view->version.data, view->version.size))
                           : code;
}
