// SPDX-License-Identifier: MIT
// Lets commands that follow something end after SIGINT or SIGTERM, once they have printed what they
// have.
#ifndef WEFT_PROGRAMS_CLI_INTERRUPT_H
#define WEFT_PROGRAMS_CLI_INTERRUPT_H

void interrupt_watch(void);
bool interrupted(void);

#endif
