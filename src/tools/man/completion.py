# SPDX-License-Identifier: MIT
"""Completion for bash from what the program says itself: completion.py OUT WEFT."""
import sys

from commands import Help, listed, say

SCRIPT = """# Completes the commands and options of weft in bash.
_weft() {{
    local current=${{COMP_WORDS[COMP_CWORD]}} words=
    case "${{COMP_WORDS[*]:1:COMP_CWORD-1}} " in
{cases}
    esac
    if [[ $words != -* || $current == -* ]]; then
        mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
    fi
}}
complete -o default -F _weft weft
"""


def main(out, weft):
    commands = listed(say(weft, "help"))
    words = {" ": dict.fromkeys(command.split(" ")[0] for command in commands)}
    for command in commands:
        first, _, second = command.partition(" ")
        if second:
            words.setdefault(first + " ", []).append(second)
    for command in commands:
        options = Help(say(weft, "help", *command.split(" "))).options
        words.setdefault(command + " ", ["--" + name for _, name, _, _ in options])
    # The longest first: "cluster members " before "cluster ".
    cases = [f'    "{begin}"*) words="{" ".join(words[begin])}" ;;' for begin in sorted(words, key=len, reverse=True)]
    with open(out, "w", encoding="utf-8") as file:
        file.write(SCRIPT.format(cases="\n".join(cases)))


main(*sys.argv[1:])
