#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Rich documents over HTTP and on the command line: Markdown, HTML, JSON, comments and small data."""
import gzip
import itertools
import json
import os
import random
import re
from html.parser import HTMLParser
from urllib.parse import unquote

from support.cluster import Cluster, Failed, wait_until, weft
from support.tap import Skip, run, sanitized, say, slow

JSON, MARKDOWN, HTML = "application/vnd.weft.rich+json", "text/markdown", "text/html"
SPECIFICATION = "/usr/share/doc/cmark-gfm/spec.txt.gz"

SAMPLE = """\
# Plan

Call **Ada** and *Ben* about [the `lease`](https://example.org/a?b=1&c=2 "Title"), ~~not~~ 5\\*3.\\
Next line ![a cat](cat.png)

- one
  1. two
  2. three

* [x] done
* [ ] open

> quoted
>
> ```c
> int a;
>
> int b;
> ```

---

| a | b |
| :-- | --: |
| c \\| d | e<br>f |
"""


def equal(came, wanted, what):
    if came != wanted:
        raise Failed(f"{what}: wanted {wanted!r}, came {came!r}")


def call(node, method, name, suffix="", body=None, **fields):
    """Returns the status, the header fields and the text of a response."""
    if not isinstance(body, (str, type(None))):
        body = json.dumps(body)
    fields = {key.replace("_", "-"): value for key, value in fields.items()}
    response = node.request(method, node.document(name, suffix), body and body.encode(), fields)
    return response.status, response.headers, response.body.decode()


def put(node, name, kind, body, suffix="?rich=1", **fields):
    status, _, text = call(node, "PUT", name, suffix, body, Content_Type=kind, **fields)
    if status not in (200, 201):
        raise Failed(f"PUT {name}: {status} {text}")
    return json.loads(text).get("digest")


def get(node, name, kind, suffix=""):
    status, _, text = call(node, "GET", name, suffix, Accept=kind)
    equal(status, 200, f"GET {name} as {kind}: {text}")
    return text


def text(words, *marks):
    return {"type": "text", "text": words, **({"marks": list(marks)} if marks else {})}


def paragraph(*content):
    return {"type": "paragraph", "content": list(content)}


def block(kind, *content, **attrs):
    return {"type": kind, **({"attrs": attrs} if attrs else {}), **({"content": list(content)} if content else {})}


def line(words, **attrs):
    return block("paragraph", text(words), **attrs)


def items(*contents):
    return block("bulletList", *(block("listItem", *content) for content in contents))


def markdown_survives_other_nodes_and_the_command_line():
    """Markdown comes back as it was written: at another node, in the past, and from a stopped node's directory"""
    with Cluster(2).start() as (a, b):
        weft("put", a.url, "plan", "--format", "markdown", "--replicas", "2", stdin=SAMPLE.encode())
        equal(get(b, "plan", MARKDOWN), SAMPLE, "at the other node")
        equal(weft("cat", b.url, "plan", "--format", "markdown").stdout.decode(), SAMPLE, "weft cat")
        exact = get(a, "plan", JSON)
        call(a, "POST", "plan", "/versions?label=first")
        put(a, "plan", MARKDOWN, SAMPLE.replace("**Ada**", "Ada"), "")
        equal("<strong>" in get(a, "plan", HTML), False, "the bold is gone")
        equal(get(a, "plan", JSON, "?at=first"), exact, "the labelled version")
        a.stop()
        equal(weft("show", a.data, "plan", "--at", "first", "-f", "markdown").stdout.decode(), SAMPLE, "weft show")
        equal(weft("cat", a.data, "plan", "-f", "html").stdout.decode()[:32], '<h1 id="user-content-plan">Plan<',
              "of a directory")


def commands_show_notes():
    """dump, log, blame, diff and check show formatting and comments, alike for a node and its directory"""
    def output(*arguments):
        return weft(*arguments, check=False).stdout.decode()
    with Cluster(1).start() as (node,):
        put(node, "plan", MARKDOWN, "# Plan\n\nbuy *oat* milk", X_Weft_Author="Ada")
        call(node, "POST", "plan", "/versions?label=first")
        put(node, "plan", MARKDOWN, "# Plan\n\nbuy oat **milk**", X_Weft_Author="Ben")
        call(node, "POST", "plan", "/comments", {"from": 1, "to": 5, "body": "Why?"})
        blame = json.loads(output("blame", node.url, "plan", "--formatting", "-o", "json"))
        equal([(row["author"], row["formatting"], row["text"]) for row in blame],
              [("Ada", "heading", "Plan"), ("Ada", "level=1", "Plan"), ("Ben", "bold", "milk")], "blame")
        diff = weft("diff", node.url, "plan", "--from", "first", check=False)
        equal((diff.returncode, diff.stdout.decode()), (1, '[-italic-] "oat"\n{+bold+} "milk"\n'), "diff")
        equal("mark bold" in output("log", node.url, "plan"), True, "the log names the mark")
        dump = output("dump", node.url, "plan", "--notes")
        equal([word in dump for word in ("heading", "italic", "Why?")], [True] * 3, dump)
        node.stop()
        equal(output("dump", node.data, "plan", "--notes"), dump, "the dump of the directory")
        weft("check", node.data)


def markdown_changes_only_what_it_can_express():
    """a PUT of Markdown keeps colours, mentions, empty paragraphs, comments and the title"""
    def document(day):
        mention = {"type": "mention", "attrs": {"id": 7, "label": "Ben"}}
        red = {"type": "color", "attrs": {"value": "red"}}
        return {"type": "doc", "attrs": {"title": "Calls"}, "content": [
            {"type": "heading", "attrs": {"level": 2, "textAlign": "center"}, "content": [text("Plan")]},
            {"type": "paragraph"},
            paragraph(text("Call "), text("Ada", red), text(" and "), mention, text(f" on {day}"))]}
    with Cluster(1).start() as (node,):
        put(node, "plan", JSON, document("Monday"), "")
        start = node.text("plan").index("Call")
        call(node, "POST", "plan", "/comments", {"from": start, "to": start + 8, "body": "Why?"})
        markdown, digest = get(node, "plan", MARKDOWN), node.digest("plan")
        equal(markdown, "## Plan\n\nCall Ada and Ben on Monday\n", "as Markdown")
        put(node, "plan", MARKDOWN, markdown, "")
        equal(node.digest("plan"), digest, "a GET and a PUT write nothing")
        put(node, "plan", MARKDOWN, markdown.replace("Monday", "Friday"), "")
        equal(json.loads(get(node, "plan", JSON)), document("Friday"), "after the change")
        equal(json.loads(get(node, "plan", "*/*", "/comments"))["comments"][0]["quote"], "Call Ada", "the comment")


def small_changes_of_markdown_stay_small():
    """what Markdown cannot show stays in its place when the text beside it is changed, added or deleted"""
    red, link = block("color", value="red"), block("link", href="a", target="_blank")
    ben, empty, video = block("mention", id=7, label="Ben"), block("paragraph"), block("video", src="v")
    rule, picture, inline = block("horizontalRule"), block("image", src="b", width=7), block("image", src="b")

    def table(*rows):
        return block("table", *(block("tableRow", block("tableCell", *cell)) for cell in rows))

    cases = [  # the blocks before, a change of their Markdown, and the blocks afterwards
        ([paragraph(text("on "), text("Monday", red))], "Monday", "Friday",
         [paragraph(text("on "), text("Friday", red))]),
        ([paragraph(text("the plan", link))], "plan", "new plans", [paragraph(text("the new plans", link))]),
        ([paragraph(text("Ada", red), text(" too"))], " too", " and I too",
         [paragraph(text("Ada", red), text(" and I too"))]),
        ([line("cat ")], "cat", "cats", [line("cats ")]),
        ([line("one "), line("two ")], "\ntwo\n", "", [line("one ")]),
        ([paragraph(text("Phone "), ben, text(" quickly"))], "Phone Ben quickly", "Visit Ben afterwards",
         [paragraph(text("Visit "), ben, text(" afterwards"))]),
        ([paragraph(ben, text("请看"))], "请看", "谢谢你", [paragraph(ben, text("谢谢你"))]),
        ([paragraph(text("greet"), ben)], "greet", "phone", [paragraph(text("phone"), ben)]),
        ([paragraph(text("by "), ben)], "Ben", "Bob", [line("by Bob")]),
        ([line("abc"), line("def", align="right")], "abc\n\ndef", "uvw\n\nxyz",
         [line("uvw"), line("xyz", align="right")]),
        ([line("Tom", align="right"), line("Tim")], "Tom\n\n", "", [line("Tim")]),
        ([picture, paragraph(ben)], "![](b)\n", "", [paragraph(ben)]),
        ([picture], "![](b)", "![](b) cat", [paragraph(inline, text(" cat"))]),
        ([line("one"), rule, video], "---", "", [line("one"), video]),
        ([empty, items([line("one")])], "- one", "- new\n- one", [empty, items([line("new")], [line("one")])]),
        ([items([line("one")], [line("two"), empty])], "- two\n", "", [items([line("one")])]),
        ([table([line("one"), empty])], "--- |\n", "--- |\n| two |\n", [table([line("one"), empty], [line("two")])]),
        ([video, block("codeBlock", text("b"))], "b", "a\nb", [video, block("codeBlock", text("a\nb"))]),
    ]
    with Cluster(1).start() as (node,):
        for number, (before, old, new, after) in enumerate(cases):
            name = f"case-{number}"
            put(node, name, JSON, block("doc", *before))
            markdown = get(node, name, MARKDOWN)
            put(node, name, MARKDOWN, markdown.replace(old, new))
            equal(json.loads(get(node, name, JSON)), block("doc", *after), f"{old!r} to {new!r} in {markdown!r}")


def written_markdown_means_the_same():
    """Markdown that a node writes is read as the same text, marks and blocks"""
    code, bold, italic, strike, red = map(block, ("code", "bold", "italic", "strike", "color"))
    program = block("codeBlock", text("<script>"))
    cases = [
        [paragraph(text("a", code, red), text("<script>", code))],
        [paragraph(text("a.", bold), text("b", strike), text("c", italic, code))],
        [block("blockquote", block("taskList", block("taskItem", line("a"), checked=True)))],
        [block("taskList", block("taskItem", program, checked=False))],
        [items([block("paragraph"), line("a")], [line("b")])],
        [block("orderedList", *[block("listItem", line("a"))] * 2, start=999999999)],
        [block("callout", block("image", src="b"), items([line("a")])), paragraph(text("b"), block("image", src="b"))],
    ]
    with Cluster(1).start() as (node,):
        for number, blocks in enumerate(cases):
            put(node, f"case-{number}", JSON, block("doc", *blocks))
            markdown = get(node, f"case-{number}", MARKDOWN)
            put(node, f"copy-{number}", MARKDOWN, markdown)
            html, copy = (re.sub(r"</?(span|div)[^>]*>", "", get(node, f"{name}-{number}", HTML))
                          for name in ("case", "copy"))
            equal(Marked(copy).content, Marked(html).content, markdown)
        equal("- a" in markdown, True, "the list after a block image")
        put(node, "task", MARKDOWN, "- [ ] check a[x]")
        equal(get(node, "task", MARKDOWN), "- [ ] check a[x]\n", "an open task")
        put(node, "empty", JSON, block("doc"))
        equal(json.loads(get(node, "empty", JSON)), block("doc", block("paragraph")), "an empty document")


# Each must come back byte for byte.
AS_WRITTEN = [
    "---\ntitle: A *tour*\ntags: [a_b, c]\n\nlist:\n- x\n---", "+++\na = 1\n+++\n# Close",
    '<p align="center">\n  <img src="a.png">\n</p>', "<!-- toc -->\n- a\n<!-- end -->",
    'Press <kbd\nclass="a">*X*</kbd> or <sup>1, <br> <u></u>', "<details>\n<summary>A</summary>\n\ntext\n\n</details>",
    r"$a_{1} * b_{2}$, $$\{x\}$$, $`a*b`$, \(x_1^*\) and \[\alpha_*\] ![$x_{1}$](a)", r"\$a\$ is none", "$5[^1] or $6",
    "Since\n$$\na\n+ b\n\n= c\n$$\nit holds", "- a\n  $$\n  x\n  - y\n  $$\n- b", "\\begin{a}\nb \\\\ c\n\\end{a}",
    "A note[^1] and `[^1]`, [x][^1]\n\n[^1]: word\n[^2]: *two*\n\n    and more\n\nafter\n\n[x]: y",
    "> [!NOTE]\n> Mind the\n> step", "[[A_*page*|text]], ![[a b.png]] and [a](b[[c]]) #tag\n\n#tag",
    '```js title="a b" {1,3}\nx\n```', "~~~a `b`\nx\n~~~", '!!! note "A"\n\n    inside', ":::tip\ntext\n:::",
    "text\n\n[//]: # (a remark)\n[unused]: https://example.org", "[@cite] [TOC] [a]({{ site.url }}/b) 2 * 3 C:\\dir",
    r"\[a\](b)", "| a |\n|---|\n| b | dropped by renderers |", "[](#anchor) [a ](tel:123) https://example.org/_a_/~b?c&d",
    "10<sup>6</sup> H<sub>2</sub>O <u>a</u> <mark>b **c**</mark> [`code`](a)", "## C# and F# {#id}",
    "**[a](b)** [**a**](b) **[a](b) c** ***a*** **_a_** ~~**a**~~ <sup>[a](b)</sup>", "**a**  \n**b**",
    "- a\n\n- b", "- a\n  ```\n  b\n  ```\n  c\n  > d\n- e", "- [ ] a\n- b\n- [x] c", "3. [ ] a\n4. b",
    "| a |\n| --- |\n| b <br/>c<br> |", "a\n    <!-- b -->\n<br> c",
    "> [//]: # (a remark)\n> text\n>\n> [a]: b\n\n[c]: d\nwords", "- [a]: b\n  text\n- [c]: d\n- # e\n  [f]: g",
    "1. a\n\n   [b]: c\n   'title'\n\n2. d", "> | a |\n> |---|\n> | b | dropped by renderers |",
    '[a *b*](javascript:void(0) "c") ![d](data:text/html,e) [](<f g> "h")', "a \\\nb",
    "*a <em>b <em>c</em> b</em> a* **<strong><strong>d</strong></strong>**",
    "*a <em>b</em> c* <em>d</em> **[<strong>e</strong>](f)**",
    "3~5 days, 10~20 H~2~O 삼~오, 육~칠 and ~~struck~~", r"3\~5 days, 10\~20", "==Friday== <% tp.date.now() %> <3 a<=b c",
    "请打开**[[设置]]**。 (~10 %)", "**(beta)**를 and **bold**", "### 1. Step", r"\* See [a]({% page 'b' %}) \_c",
    "a\n==b==\n++c++\n--flag\n##tag", "a\n\\===\n\\--\n\\## b", r"\<a> \<3@example.org> \</b>",
]


def boxes_end_outside():
    """the end of another dialect's box is no row or item, unless the box began there"""
    with Cluster(1).start() as (node,):
        for start, end in ((":::info", ":::"), ('{% hint style="a" %}', "{% endhint %}"), ("{{< a >}}", "{{< /a >}}")):
            for inside in ("| a |\n| --- |\n| b |", "- a\n  - b", "> a"):
                put(node, "box", MARKDOWN, f"{start}\n{inside}\n{end}\n\nAfter.\n")
                lines = get(node, "box", MARKDOWN).splitlines()
                equal([each for each in lines if each], [start, *inside.splitlines(), end, "After."], inside)
        put(node, "steps", MARKDOWN, "1. a\n:::note\nb\n:::\n2. c\n")
        equal(get(node, "steps", MARKDOWN), "1. a\n   :::note\n   b\n   :::\n2. c\n", "a box in a step")
        put(node, "tildes", MARKDOWN, "~a~ 3~5 and 10~20")
        equal(get(node, "tildes", "text/plain"), "\na 3~5 and 10~20", "a tilde inside a word is text")


def markdown_comes_back_as_it_was_written():
    """front matter, HTML, math, footnotes, line ends and the like come back unchanged, also after an edit"""
    with Cluster(1).start() as (node,):
        for number, source in enumerate(AS_WRITTEN):
            name = f"case-{number}"
            put(node, name, MARKDOWN, f"{source}\n\nMonday\n".replace("\n", "\r\n" if number % 2 else "\n"))
            call(node, "PATCH", name, "", {"find": "Monday", "replace": "Friday"}, Content_Type="application/json")
            equal(get(node, name, MARKDOWN), f"{source}\n\nFriday\n", "after a PATCH")
            put(node, name, MARKDOWN, f"{source}\n\nSunday\n", "")
            equal(get(node, name, MARKDOWN), f"{source}\n\nSunday\n", "after a PUT")
            converted = call(node, "POST", "missing", "/convert", f"{source}\n\nSunday\n")[2]
            equal(json.loads(converted), json.loads(get(node, name, JSON)), "converted")
        equal(call(node, "GET", "missing")[0], 404, "converting stores nothing")
        equal(call(node, "POST", "missing", "/convert", "> " * 1000 + "a")[0], 413, "too deep to convert")
        put(node, "label", MARKDOWN, "[a][b][^c]\n\n[b]: d")
        equal(get(node, "label", MARKDOWN), "[a](d)[^c]\n\n[b]: d\n", "a link before a footnote")
        put(node, "nested", MARKDOWN, "*a _b_ c* **d __e__**\n\nTitle\n===\n[f]: g")
        equal(get(node, "nested", MARKDOWN), "*a <em>b</em> c* **d <strong>e</strong>**\n\n# Title\n\n[f]: g\n",
              "nested emphasis, and a definition after an underlined heading")
        put(node, "thrice", MARKDOWN, "*a _b *c* b_ a*")
        equal(get(node, "thrice", MARKDOWN), "*a <em>b <em>c</em> b</em> a*\n", "emphasis within two others")
        for words in ("$a$ and $$", "!!! a", "[^1]: [[a]]", "\\begin{a} [\\a] <u>b</u>", "~a~ b~~c~~", "<1@a.b> <?a?>",
                      '=== "a"', "+++", "--- -", "### a"):
            put(node, "plain", JSON, block("doc", block("horizontalRule"), line(words), block("horizontalRule")))
            put(node, "copy", MARKDOWN, get(node, "plain", MARKDOWN))
            equal(get(node, "copy", JSON), get(node, "plain", JSON), "text that only looks like source")


def formulas_survive_rewording():
    """an inline node that Markdown lacks follows its placeholder, and several stay if the Markdown has lost them all"""
    cost, smile = block("inlineMath", latex="|x| < $y' & `z` \\(a\\) [[b]] \"c\""), block("emoji", name="smile")
    bold = {**smile, "marks": [{"type": "bold"}]}
    with Cluster(1).start() as (node,):
        def reword(template):
            put(node, "plan", JSON, block("doc", paragraph(text("It is "), cost, text(" per guest "), smile)))
            placeholders = re.findall("<span.*?</span>", get(node, "plan", MARKDOWN))
            put(node, "plan", MARKDOWN, template.format(*placeholders))
            return json.loads(get(node, "plan", JSON))["content"]

        for template, wanted in {
            "We pay {0} a head {1}": [paragraph(text("We pay "), cost, text(" a head "), smile)],
            "It is {1} per guest {0}": [paragraph(text("It is "), smile, text(" per guest "), cost)],
            "{0}\n\n- **{1}** Yes": [paragraph(cost), items([paragraph(bold, text(" Yes"))])],
            "It is $5 + {0} in US$": [paragraph(text("It is $5 + "), cost, text(" in US$"))],
            "It is {1}": [paragraph(text("It is "), smile)],
            "That is  per guest": [paragraph(text("That is "), cost, text(" per guest "), smile)],
        }.items():
            equal(reword(template), wanted, template)
            put(node, "copy", MARKDOWN, get(node, "plan", MARKDOWN))
            equal(json.loads(get(node, "copy", JSON))["content"], wanted, f"a copy of {template}")
        equal(json.dumps(cost) in json.dumps(reword("| a |\n| - |\n| {0} |")), True, "a formula in a table")
        reword("It is {0} per guest")
        put(node, "plan", MARKDOWN, "It is per guest")
        equal(json.loads(get(node, "plan", JSON))["content"], [paragraph(text("It is per guest"))], "the last formula")

        for invalid in ('{}', '{"a":1}', '{"a":{"b"}}', '{"image":{}}', '{"$end":{}}', '{"a":{"$content":true}}',
                        '{"a":{},"b":{}}', '{"a":{"b":1,"b":2}}', '{"a":{"b":"%s"}}' % ("c" * 100_000)):
            markdown = f"See <span data-weft='{invalid}'></span>\n"
            put(node, "other", MARKDOWN, markdown)
            equal(get(node, "other", "text/plain").strip(), markdown.strip(), "an invalid placeholder")


class Writer:
    """Writes whole texts to a document, each on the base of the one before."""

    def __init__(self, node, name, agent):
        self.node, self.name, self.agent, self.base = node, name, f"{agent:016x}", None

    def read(self):
        _, fields, body = call(self.node, "GET", self.name, Accept=JSON)
        self.base = fields["X-Weft-Version"]
        return json.loads(body)["content"]

    def write(self, kind, body):
        status, fields, response = call(self.node, "PUT", self.name, f"?base={self.base}", body, Content_Type=kind,
                                        X_Weft_Id=self.agent)
        equal(status, 200, response)
        self.base = fields["X-Weft-Version"]


def streams_stay_in_one_piece():
    """a streamed list, quote or code stays as it was sent, whenever somebody adds a last line"""
    answers = ["- Book it\n- Order tea\n  - green\n- Print", "1. Book\n\n2. Order\n\n3. Print", "> One\n>\n> Two",
               "```\nint a;\n\nint b;\nend", "- [ ] Book\n- [x] Order"]
    with Cluster(1).start() as (node,):
        names = (f"plan-{number}" for number in itertools.count())
        for answer, last, agents in itertools.product(answers, (block("paragraph"), line("Mine")), ((1, 2), (2, 1))):
            texts = list(itertools.accumulate(re.findall(r"\s*\w+|\n?[^\w\n]+|\n", answer), initial="Steps:\n\n"))
            wanted = json.loads(call(node, "POST", "any", "/convert", texts[-1], Content_Type=MARKDOWN)[2])["content"]
            for moment, name in zip(texts[1:], names):
                put(node, name, MARKDOWN, texts[0])
                program, person = (Writer(node, name, agent) for agent in agents)
                program.read()
                for sent in texts[1:]:
                    program.write(MARKDOWN, sent)
                    if sent == moment:
                        person.write(JSON, block("doc", *person.read(), last))
                equal(person.read(), [*wanted, last], f"{last} after {moment!r}")


def words_stay_in_a_streamed_item():
    """words that somebody writes into an empty item stay there while a program fills it and goes on"""
    with Cluster(1).start() as (node,):
        for number, (agents, known) in enumerate(itertools.product(((1, 2), (2, 1)), ("Steps:", "Steps:\n\n-"))):
            put(node, f"plan-{number}", MARKDOWN, known, If_None_Match="*")
            program, person = (Writer(node, f"plan-{number}", agent) for agent in agents)
            program.read()
            program.write(MARKDOWN, "Steps:\n\n-")
            person.read()
            program.write(MARKDOWN, "Steps:\n\n- Book")
            program.write(MARKDOWN, "Steps:\n\n- Book\n- Order")
            person.write(MARKDOWN, "Steps:\n\n- mine")
            lines = get(node, f"plan-{number}", MARKDOWN).splitlines()
            equal(("mine" in lines[2], lines[3:]), (True, ["- Order"]), lines)


def a_change_counts_once():
    """a change that a document has already changes nothing, also beside other edits, and its sender can go on"""
    table = "| day | cook |\n| --- | --- |\n| Monday | Iris |\n| Friday | {} |\n"
    changes = [(table, table.replace("Monday | Iris", "Wed | Oscar")),
               ("Be **kind** here.\n\n{}\n", "Be, above all, **patient and kind** here.\n\n{}\n"),
               ("> Note\n> Bring boots.\n\n{}\n", "> Note: rain\n> Bring boots.\n\n{}\n"),
               ("Bring boots\n\n{}\n", "- Bring boots\n- Bring a map\n\n{}\n"),
               ("- plus\n- minus\n\n{}\n", "| sign | name |\n| --- | --- |\n| a | plus |\n| b | minus |\n\n{}\n")]
    with Cluster(1).start() as (node,):
        for number, ((old, new), agents, words) in enumerate(itertools.product(
                changes, ((1, 2), (2, 1)), (("Ask Ben", "Ask Ben"), ("Ask Eve", "Ask Ben"), ("Ask Ben", "Ask Eve")))):
            name = f"note-{number}"
            put(node, name, MARKDOWN, old.format("Ask Ben"), If_None_Match="*")
            writers = [Writer(node, name, agent) for agent in agents]
            for writer in writers:
                writer.read()
            for writer, word in zip(writers, words):
                writer.write(MARKDOWN, new.format(word))
            equal(get(node, name, MARKDOWN), new.format(max(words)), f"{agents} sent {words}")
            writers[1].write(MARKDOWN, new.format(words[1]) + "\n- More\n")
            equal(get(node, name, MARKDOWN), new.format(max(words)) + "\n- More\n", "the next edit")


def references_to_noncharacters():
    """references to U+FFFE and U+FFFF are read like any others, wherever they are"""
    template = "a{0}b [c](/{0} '{0}') ![{0}](d{0}) [](e{0})\n\n```f{0} {0}\ng\n```\n"
    with Cluster(1).start() as (node,):
        for code in (0xFFFE, 0xFFFF):
            put(node, f"reference-{code}", MARKDOWN, template.format(f"&#x{code:X};"))
            put(node, f"literal-{code}", MARKDOWN, template.format(chr(code)))
            equal(get(node, f"reference-{code}", JSON), get(node, f"literal-{code}", JSON), "the content")
            put(node, f"reference-{code}", MARKDOWN, get(node, f"reference-{code}", MARKDOWN) + "\nmore\n")


def headings_have_addresses():
    """in HTML, headings have the ids that GitHub gives them"""
    with Cluster(1).start() as (node,):
        put(node, "plan", MARKDOWN, '# What\'s *new* in `a_b`?\n## Über "ß" 🚀 <a id=x></a>\n## A\n## a\n## A\n## !')
        equal(re.findall(r'<h\d(?: id="user-content-(.*?)")?>', get(node, "plan", HTML)),
              ["whats-new-in-a_b", "über-ß--", "a", "a-1", "a-2", ""], "ids")
        put(node, "scripts", MARKDOWN, "# Știri\n# Έργο\n# Ảnh\n# Երևան։")
        equal(re.findall('id="user-content-(.*?)"', get(node, "scripts", HTML)), ["știri", "έργο", "ảnh", "երևան"],
              "ids in other scripts")
        put(node, "greek", MARKDOWN, "# ΣΩΣΤΟΣ ΔΡΟΜΟΣ\n[there](#σωστος-δρομος)")
        equal(re.findall('user-content-(.*?)"', get(node, "greek", HTML)), ["σωστος-δρομος"] * 2, "a final sigma")
        put(node, "turkish", MARKDOWN, "# İzmir\n[as on GitHub and in the editor](#i\u0307zmir)")
        equal(re.findall('user-content-(.*?)"', get(node, "turkish", HTML)), ["izmir"] * 2, "an id and its link")
        put(node, "numbers", MARKDOWN, "# A\n# A\n# A 1\n# A 2\n# A")
        equal(re.findall('id="user-content-(.*?)"', get(node, "numbers", HTML)), ["a", "a-1", "a-1-1", "a-2", "a-3"],
              "ids of headings that end with a number")
        put(node, "links", MARKDOWN, "[1](#a) [2](#user-content-a) [3](#) [4](?doc=plan#a)")
        equal(re.findall('href="(.*?)"', get(node, "links", HTML)),
              ["#user-content-a", "#user-content-a", "#", "?doc=plan#a"], "links")
        put(node, "wiki", MARKDOWN, "# Get started\n# Über [1](#Get%20Started)\n# µs・1º؟\n"
            "[2](#%C3%9Cber-1) [3](#µs1º) [4](#top) [5](#%FF) [6](#5%) [7](#%22%3E)")
        html = get(node, "wiki", HTML)
        equal(re.findall('href="#(.*?)"', html), [*re.findall('id="(.*?)"', html), "top", "%FF", "5%", "user-content-"],
              "links that name a heading by its text")


def saved_files_can_be_put_back():
    """weft put without --format edits a rich document in the format in which it was saved, or refuses"""
    with Cluster(1) as cluster:
        node, = cluster.start()
        for form, ending in [("markdown", "md"), ("markdown", ""), ("text", ""), ("json", "json"), ("html", "html")]:
            put(node, "plan", MARKDOWN, SAMPLE)
            saved = weft("cat", node.url, "plan", "--format", form).stdout.replace(b"Call", b"Ring")
            with open(path := f"{node.data}.{ending}", "wb") as file:
                file.write(saved)
            failed = weft("put", node.url, "plan", path if ending else "-", stdin=saved, check=False).returncode != 0
            equal((failed, get(node, "plan", MARKDOWN)),
                  (True, SAMPLE) if form == "html" else (False, SAMPLE.replace("Call", "Ring")), form)
        weft("put", node.url, "file", f"{node.data}.md")
        equal(node.text("file"), SAMPLE.replace("Call", "Ring"), "a new document is plain")


def open_suggestions_count_as_rejected():
    """Markdown and HTML leave out what is only suggested, and a PUT of Markdown keeps it"""
    def suggested(words, kind):
        return {"type": "text", "text": words, "marks": [{"type": kind, "attrs": {"id": "a"}}]}

    def after_break(kind, *content):
        return {**paragraph(*content), "attrs": {kind: {"id": "a"}}}

    content = block("doc", paragraph(text("It "), suggested("wäs", "deletion"), suggested("is", "insertion")),
                    after_break("insertion", suggested("new", "insertion")), after_break("insertion", text(" here")),
                    after_break("deletion", text("Next")),
                    block("bulletList", block("listItem", paragraph(text("mi"))),
                          block("listItem", after_break("insertion", text("lk")))))
    with Cluster(1).start() as (node,):
        put(node, "plan", JSON, json.dumps(content))
        before, markdown = get(node, "plan", JSON), get(node, "plan", MARKDOWN)
        equal(markdown, "It wäs here\n\nNext\n\n- milk\n", "Markdown")
        equal(get(node, "plan", HTML),
              "<p>It wäs here</p>\n<p>Next</p>\n<ul>\n<li>\n<p>milk</p>\n</li>\n</ul>\n", "HTML")
        put(node, "plan", MARKDOWN, markdown)
        equal(get(node, "plan", JSON), before, "suggestions after the same Markdown")
        put(node, "plan", MARKDOWN, markdown.replace("Next", "Next week"))
        equal(get(node, "plan", JSON).replace("Next week", "Next"), before, "after a change")
        equal(weft("cat", node.url, "plan").stdout.decode(), "\nIt wäs here\nNext week\nmilk", "the text")
        put(node, "unset", JSON, block("doc", line("a"), line("b", insertion=None)))
        equal(get(node, "unset", MARKDOWN), "a\n\nb\n", "null is no suggestion")


def moved_images_keep_comments_and_widths():
    """an image keeps its comment and its width if Markdown or JSON moves it, or gives it another address"""
    def photo(name, **more):
        return block("image", src=name, **more)

    def state(name):
        content = json.loads(get(node, name, JSON))["content"]
        comment, = json.loads(get(node, name, "*/*", "/comments"))["comments"]
        return content, comment["from"], comment["to"]

    wide, words = photo("a", width=7), " is the view from the old bridge "
    one, two = line("The first part of it"), line("The second part of it")
    cases = [  # the blocks before, where the comment is, new Markdown, the blocks afterwards, and the comment
        ([paragraph(text("See"), wide, text(words + "now"))], 4, f"See{words}![](a)now",
         [paragraph(text("See" + words), wide, text("now"))], 37),
        ([paragraph(wide, photo("b"), photo("c"))], 1, "![](b)![](c)![](a)",
         [paragraph(photo("b"), photo("c"), wide)], 3),
        ([paragraph(text("Look"), wide), two], 5, "Look\n\nThe second part of it![](a)",
         [line("Look"), paragraph(text("The second part of it"), wide)], 27),
        ([wide, one, two], 0, "The first part of it\n\nThe second part of it\n\n![](a)", [one, two, wide], 43),
        ([wide, photo("b", width=8), one], 0, "![](b)\n\n![](a)\n\nThe first part of it",
         [photo("b", width=8), wide, one], 1),
        ([one, wide, two], 21, "The first part of it\n\n![](b)\n\nThe second part of it",
         [one, photo("b", width=7), two], 21),
    ]
    with Cluster(1).start() as (node,):
        for number, (before, start, markdown, after, end) in enumerate(cases):
            for kind, body in (MARKDOWN, markdown), (JSON, block("doc", *after)):
                put(node, name := f"photo{number}{len(kind)}", JSON, block("doc", *before))
                call(node, "POST", name, "/comments", {"from": start, "to": start + 1, "body": "?"})
                put(node, name, kind, body, "")
                equal(state(name), (after, end, end + 1), f"case {number} as {kind}")


def people_read_no_suggested_text():
    """weft cat, quotes and recovery copies lack suggested text, and sending such a text back keeps it"""
    def mark(kind):
        return {"type": kind, "attrs": {"id": "a"}}

    offer = block("doc", paragraph(text("We pay "), text("100", mark("deletion")), text("250", mark("insertion")),
                                   text(" euros in May.")), paragraph(text("Änd"), text(" more", mark("insertion"))))
    read, whole = "\nWe pay 100 euros in May.\nÄnd", "\nWe pay 100250 euros in May.\nÄnd more"
    with Cluster(1).start() as (node,):
        put(node, "offer", JSON, offer)
        before = get(node, "offer", JSON)
        call(node, "POST", "offer", "/versions?label=sent", "")
        for place, *more in ((node.url,), (node.data,), (node.url, "--at", "sent")):
            equal(weft("cat", place, "offer", *more).stdout.decode(), read, f"weft cat {place} {more}")
        equal(json.loads(weft("cat", node.url, "offer", "-o", "json").stdout)["length"], len(read), "its length")
        equal(node.text("offer"), whole, "the text in which positions count")
        for start, end in ((8, 20), (11, 14)):
            call(node, "POST", "offer", "/comments", {"from": start, "to": end, "body": "?"})
        equal([each["quote"] for each in json.loads(call(node, "GET", "offer", "/comments")[2])["comments"]],
              ["100 euros", "250"], "quotes")

        for sent in (read, whole):
            base = call(node, "GET", "offer")[1]["X-Weft-Version"]
            for suffix in ("", f"?base={base}"):
                put(node, "offer", "text/plain", sent, suffix)
                equal(get(node, "offer", JSON), before, f"after sending {sent!r} back")
            put(node, "offer", "text/plain", sent.replace("We", "They").replace("May", "June"), "")
            equal(get(node, "offer", JSON), before.replace("We", "They").replace("May", "June"), "after an edit")
            put(node, "offer", "text/plain", sent, "")

        call(node, "DELETE", "offer")
        equal(weft("recovery", "cat", node.url, "offer").stdout.decode(), read, "the recovery copy")
        put(node, "offer", JSON, offer)
        put(node, "offer", "text/plain", "\nNothing of that is left", "")
        equal(node.text("offer"), "\nNothing of that is left", "another text replaces suggestions too")


HIDE = {"Prefer": "suggestions=hide"}


def with_suggestions(notation):
    """Returns the document for a plain text whose suggested parts, with their line breaks, are in braces."""
    blocks, value = [], {"id": "a"}
    for number, part in enumerate(re.split("[{}]", notation)):
        for piece in re.findall("\n|[^\n]+", part):
            if piece == "\n":
                blocks.append({"type": "paragraph", "content": [], "attrs": {"insertion": value} if number % 2 else {}})
            else:
                blocks[-1]["content"].append(text(piece, *[{"type": "insertion", "attrs": value}] * (number % 2)))
    return block("doc", *blocks)


def notation_of(node, name):
    """The opposite of with_suggestions(), for a node's document."""
    parts = []
    for each in json.loads(get(node, name, JSON))["content"]:
        parts.append("{\n}" if each.get("attrs", {}).get("insertion") else "\n")
        parts += ["{%s}" % piece["text"] if piece.get("marks") else piece["text"] for piece in each.get("content", [])]
    return "".join(parts).replace("}{", "")


def people_read_no_suggested_breaks():
    """weft cat lacks suggested line breaks, and sending such a text back keeps them"""
    def split(*content):
        return {**paragraph(*content), "attrs": {"insertion": {"id": "a"}}}

    new = text("Or by tram.", {"type": "insertion", "attrs": {"id": "a"}})
    row = block("tableRow", block("tableCell", line("a"), split(text("b"))), block("tableCell", split(text("c"))))
    cases = [([line("We gö by bus."), split(new), line("On Monday.")], "\nWe gö by bus.\nOn Monday."),
             ([line("We gö"), split(text(" on Monday.")), split()], "\nWe gö on Monday."),
             ([split(new), split(text("Monday")), block("codeBlock", text("x")), split(text("yes or no"))],
              "\nMonday\nx\nyes or no"),
             ([block("table", row), split(text("Next Monday"))], "\nab\nc\nNext Monday"),
             ([line("On"), line("Monday", insertion=None)], "\nOn\nMonday")]
    with Cluster(1).start() as (node,):
        for number, (blocks, read) in enumerate(cases):
            put(node, name := f"trip{number}", JSON, block("doc", *blocks))
            before = get(node, name, JSON)
            for place in node.url, node.data:
                equal(weft("cat", place, name).stdout.decode(), read, f"weft cat {place} {name}")
            for sent in read, node.text(name):
                put(node, name, "text/plain", sent, "")
                equal(get(node, name, JSON), before, f"after sending {sent!r} back")
            put(node, name, "text/plain", read.replace("Monday", "Friday"), "")
            equal(get(node, name, JSON), before.replace("Monday", "Friday"), f"after an edit of {read!r}")

        put(node, "split", JSON, with_suggestions("\napples{\n}pears"))
        wait_until(lambda: b"split" in weft("search", node.url, "pears", check=False).stdout, 20, "a word behind it")

        put(node, "bus", JSON, with_suggestions("\nWe walk.{\nOr go by tram.}"))
        weft("put", node.url, "bus", "-", stdin=b"\nWe walk.\nOr go by bus.")
        equal(notation_of(node, "bus"), "\nWe walk.{\nOr go by tram.}\nOr go by bus.", "after a similar line")
        weft("put", node.url, "bus", "-", stdin=node.text("bus").replace("walk", "run").encode())
        equal(notation_of(node, "bus"), "\nWe run.{\nOr go by tram.}\nOr go by bus.", "after the whole text")

        put(node, "comma", JSON, with_suggestions("\nYes{,} we walk{!}"))
        weft("put", node.url, "comma", "-", stdin=node.text("comma").replace("we", "they").encode())
        equal(notation_of(node, "comma"), "\nYes{,} they walk{!}", "after the whole text with suggested punctuation")


def edits_beside_a_suggested_paragraph():
    """a suggested paragraph stays as it is if the lines beside it change in a text that was read without it"""
    first, last = "\nWe leave early in the morning.", "\nEverybody is back in time for dinner."
    changes = ["|\nCall Ben", "\nCall Ada|", "|", "\nCall Ada now|\nCall Ben", "\nCall Ada!|", "\nCall Eve|\nAsk Ben",
               "\nCall Ada|\nNew\nCall Ben", "\nCall Ada now|\nNew\nCall Ben", "\nTea|\nJam", "|\nCall Ben now",
               "\nNew\nCall Ada|\nNow call Ben"]
    cases = [(f"\nCall Ada{middle}\nCall Ben", change.replace("|", middle))
             for change in changes for middle in ("{\nOr by tram.}", "{\n}")]
    cases += [("\n{Tea\n}Call Ada", "{\nTea}"), ("\n{Tea\n}Call Ada", "\nNew\n{Tea\n}Call Ada"),
              ("\nCall{\n} Ada\nBen", "\nCall{\n}Ben"), ("\ncol{ou}r", "\ncol{ou}rs"),
              ("\nCall Ada{\nTea}\nAsk for it", "\nPhone Eve{\nTea}\nWe have got it")]
    with Cluster(1).start() as (node,):
        for number, ((before, after), has_base) in enumerate(itertools.product(cases, (False, True))):
            put(node, name := f"trip{number}", JSON, with_suggestions(first + before + last))
            base = call(node, "GET", name)[1]["X-Weft-Version"]
            sent = re.sub("{[^}]*}", "", first + after + last)
            put(node, name, "text/plain", sent, f"?base={base}" if has_base else "")
            equal(notation_of(node, name), first + after + last, f"{before!r}, base: {has_base}")


def any_edit_of_the_readers_text_comes_back():
    """people read the text that they have sent, and suggested paragraphs stay, whatever they edit"""
    def words(count):
        return " ".join(dice.choice(["we", "gö", "by", "bus", "on", "Monday", f"w{dice.randrange(99)}"])
                        for _ in range(count))

    def edit(lines):
        at, some = dice.randrange(len(lines)), words(dice.randrange(4))
        own, cut = lines[at], dice.randint(0, len(lines[at]))
        count, new = dice.choice([(0, [some]), (1, [own, some]), (1, []), (2, []), (1, [some]), (1, [own + some]),
                                  (1, [some + own]), (1, [own[:cut], own[cut:]]), (1, [own[:cut]]), (1, [own[cut:]]),
                                  (2, [" ".join(lines[at:at + 2])])])
        return lines[:at] + new + lines[at + count:] or [some]

    shapes = ["\n%", "\n%", "\n", "\n%{\n#}", "\n%{\n#\n#}", "\n%{\n}", "\n{#\n}%", "\n%{\n} %", "\n%{ ?} %",
              "\n%{ ?}", "\n{? }%", "\n{\n#}"]
    with Cluster(1).start() as (node,):
        for seed in range(int(os.environ.get("WEFT_ROUNDS", 150))):
            dice, numbers = random.Random(seed), itertools.count()
            before = re.sub("[%#?]", lambda sign: words(dice.randint(1, 3)) if sign[0] == "%" else
                            f"{'Line' if sign[0] == '#' else 'Word'}{next(numbers)}x",
                            "".join(dice.choices(shapes, k=dice.randint(1, 6))))
            put(node, name := f"law{seed}", JSON, with_suggestions(before))
            _, fields, read = call(node, "GET", name, **HIDE)
            equal(read, re.sub("{[^}]*}", "", before), f"seed {seed}: the text of {before!r}")
            put(node, name, "text/plain", read, "")
            equal(call(node, "GET", name)[1]["ETag"], fields["ETag"], f"seed {seed}: {before!r}, sent back")

            lines = read.split("\n")[1:]
            for _ in range(dice.randint(1, 3)):
                lines = edit(lines)
            sent = "\n" + "\n".join(lines)
            if seed % 3 == 2:  # the base is then an older version
                call(node, "POST", name, "/comments", {"from": 0, "to": 1, "body": "?"})
            put(node, name, "text/plain", sent, f"?base={fields['X-Weft-Version']}" if seed % 3 else "", **HIDE)
            after = notation_of(node, name)
            what = f"seed {seed}: {before!r} became {after!r}"
            equal(call(node, "GET", name, **HIDE)[2], sent, what)
            equal(re.findall(r"Line\d+x", after), re.findall(r"Line\d+x", before), what)


def plain_documents_stay_plain():
    """without rich=1, Markdown and HTML are just text, and browsers and Java get the text"""
    with Cluster(1).start() as (node,):
        for kind in (MARKDOWN, HTML):
            put(node, "file", kind, "# <b>One</b>  *two*", "")
            equal(get(node, "file", MARKDOWN), "# <b>One</b>  *two*", f"after a PUT of {kind}")
        equal(get(node, "file", "text/html, image/gif, *; q=.2, */*; q=.2"), "# <b>One</b>  *two*", "for Java")
        equal(get(node, "file", "text/plain;q=0.5, text/html;q=0.8")[:3], "<p>", "by weight")
        equal(call(node, "PUT", "file", "?rich=1", "x", Content_Type="text/plain")[0], 415, "rich plain text")
        put(node, "file", MARKDOWN, "# One")
        equal(call(node, "PUT", "file", "", "<p>x</p>", Content_Type=HTML)[0], 415, "HTML into a rich document")


def json_does_not_become_the_text():
    """a rich document is never replaced by the source of its JSON, while a plain one stores any JSON"""
    with Cluster(1) as cluster:
        node = cluster.start()[0]
        weft("put", node.url, "rich", "--format", "markdown", stdin=b"Call **Ada**")
        source = weft("cat", node.url, "rich", "--format", "json").stdout
        base = node.get("/v1/docs/rich").getheader("X-Weft-Version")
        for kind in ("application/json", "Application/JSON ; charset=utf-8", "application/ld+json"):
            for query in ("", f"?base={base}"):
                response = node.request("PUT", "/v1/docs/rich" + query, source, {"Content-Type": kind})
                equal((response.status, JSON.encode() in response.body), (415, True), kind + query)
            equal(node.request("PUT", "/v1/docs/plain", source, {"Content-Type": kind}).status // 100, 2, kind)
        equal((node.text("rich"), node.text("plain")), ("\nCall Ada", source.decode()), "the texts")
        indented = json.dumps(json.loads(source), indent=2).replace("Ada", "Ben") + "\n"
        weft("put", node.url, "rich", stdin=indented.encode())
        equal(node.text("rich"), "\nCall Ben", "after JSON with another layout")


def each_format_has_an_etag():
    """If-None-Match compares the format, too; If-Match takes the tag of any format, also from a proxy"""
    with Cluster(1).start() as (node,):
        for _ in range(2):
            put(node, "plan", MARKDOWN, "*one*", If_None_Match="*")
        equal(call(node, "PUT", "plan", "?rich=1", "two", Content_Type=MARKDOWN, If_None_Match="*")[0], 412, "again")
        tag = call(node, "GET", "plan", Accept=MARKDOWN)[1]["ETag"]
        statuses = [call(node, "GET", "plan", Accept=kind, If_None_Match=tag)[0] for kind in (MARKDOWN, HTML, "*/*")]
        equal(statuses, [304, 200, 200], "with the tag of the Markdown")
        put(node, "plan", MARKDOWN, "two", If_Match=tag[:-1] + '-gzip"')
        equal(call(node, "PUT", "plan", "", "three", Content_Type=MARKDOWN, If_Match=tag)[0], 412, "an old tag")


def comments_and_data_work_in_plain_documents():
    """threads, replies, resolving and small data, which survive a renewal and leave the document plain"""
    with Cluster(1).start() as (node,):
        equal(call(node, "PATCH", "notes", "/data", {"title": "x"})[0], 404, "data of a missing document")
        put(node, "notes", "text/plain", "😀 one *two*", "")
        status, _, body = call(node, "POST", "notes", "/comments", {"from": 2, "to": 5, "body": "Why?"},
                               X_Weft_Author="Ada")
        equal(status, 201, body)
        thread = json.loads(body)["id"]
        call(node, "POST", "notes", "/comments", {"thread": thread, "body": "Because"}, X_Weft_Author="Ben")
        call(node, "POST", "notes", "/comments", {"thread": thread, "resolved": True})
        call(node, "PATCH", "notes", "/data", {"title": "Notes", "tags/urgent": True})
        call(node, "PATCH", "notes", "/data", {"tags/urgent": None, "size": {"b": 1, "a": [2]}})
        for body, status in [({"from": 2, "to": 99, "body": "x"}, 422), ({"from": 2, "to": 2, "body": "x"}, 422),
                             ({"thread": "1.1", "body": "x"}, 404), ({"thread": "1.1", "resolved": True}, 404),
                             ({"from": -1, "to": 3, "body": "x"}, 400), ({"from": 0, "to": 1, "body": 5}, 400),
                             ({"from": 0, "to": 1, "body": "x" * 20000}, 413), ("[", 400), ("", 400)]:
            equal(call(node, "POST", "notes", "/comments", body)[0], status, str(body)[:60])
        equal(call(node, "PATCH", "notes", "/data", {"title": "lost", "$type": 1})[0], 400, "a reserved key")
        for when in ("before", "after"):
            found, = json.loads(get(node, "notes", "*/*", "/comments"))["comments"]
            equal([found[key] for key in ("body", "author", "resolved", "from", "to", "quote")],
                  ["Why?", "Ada", True, 2, 5, "one"], f"the thread {when} renewing")
            equal([(reply["body"], reply["author"]) for reply in found["replies"]], [("Because", "Ben")], "replies")
            equal(get(node, "notes", "*/*", "/data"), '{"size":{"a":[2],"b":1},"title":"Notes"}\n', "the data")
            equal(get(node, "notes", MARKDOWN), "😀 one *two*", "the text")
            call(node, "POST", "notes", "/renew")


def scripts_are_harmless():
    """no text, name, attribute or address of a document becomes a script in HTML or Markdown"""
    evil = '"><script>alert(1)</script>'
    targets = ["javascript:alert(1)", " JaVa\tScript:alert(1)", "data:text/html,alert(1)", "http\0:alert(1)"]
    links = [text("x", {"type": "link", "attrs": {"href": href, "title": evil}}) for href in targets]
    with Cluster(1).start() as (node,):
        put(node, "evil", JSON, {"type": "doc", "content": [
            paragraph(*links, text(evil, {"type": 'a" onclick="b'}), {"type": "x<y>", "attrs": {"label": evil}},
                      {"type": "image", "attrs": {"src": "vbscript:alert(1)", "alt": evil, "onerror": "alert(1)"}}),
            {"type": evil, "attrs": {"onclick": "alert(1)"}, "content": [text("y")]},
            {"type": "heading", "attrs": {"level": evil}, "content": [text("z")]},
            {"type": "codeBlock", "attrs": {"language": evil}, "content": [text(evil)]}]})
        page = Marked(get(node, "evil", HTML))
        equal(page.tags, {"p", "a", "span", "img", "div", "h1", "pre", "code"}, "tags")
        equal(page.attributes, {"title", "data-type", "alt", "class", "id"}, "attributes")
        equal(re.findall(r"(?i)(?:script|html,|\):?) ?:?alert", get(node, "evil", MARKDOWN)), [], "in Markdown")
        put(node, "source", MARKDOWN, f"---\na: {evil}\n---\n<script>a</script>\n\nb <img onerror=c> ${evil}$")
        page = Marked(get(node, "source", HTML), shown=False)
        equal((page.tags, page.attributes), ({"pre", "code", "p", "span"}, {"data-type", "hidden"}), "verbatim text")
        shift = "\x1b$B"  # if a browser took the file for ISO-2022-JP, this would hide the next quotation mark
        image = {"type": "image", "attrs": {"src": "a.png", "alt": shift}}
        put(node, "shift", JSON, {"type": "doc", "content": [paragraph(image, text(f"日本\t{shift}"))]})
        equal(get(node, "shift", HTML).strip(), '<p><img src="a.png" alt="&#27;$B">日本\t&#27;$B</p>', "ESC")


def cpu_seconds(node):
    with open(f"/proc/{node.process.pid}/stat", encoding="ascii") as file:
        return sum(map(int, file.read().rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")


def expensive_markdown_is_refused():
    """Markdown that is known to take quadratic time is accepted or refused quickly, and changes nothing if refused"""
    n = 100000
    few = n // 10 if sanitized() else n  # its checks read whole strings, which makes some attacks quadratic
    attacks = ["[" * n, "![[]()" * n, "[a](<b" * n, "<?" * n, "<!--" * n, "*a **a " * n, "a_" * n, "_" * n + "a",
               "*_" * n + "a" + "_*" * n, "~a" * n, "`" * 300 + "".join("e" + "`" * i for i in range(1400)),
               "> " * n + "a", "- " * n + "a" + "\n" * n, "1. " * n, "".join("  " * i + "- a\n" for i in range(1000)),
               "|" + "a|" * 5000 + "\n|" + "-|" * 5000 + "\n" + "|a\n" * 5000, "a|b\n-|-|-\n" * 50000,
               "|-\n" * few, "[a]: " + "x" * 14000 + "\n\n" + "[a]\n\n" * n, "[" + "a " * n + "]\n" * 5,
               "a" * (3 << 20),
               "".join(f"[{i}]: u\n" for i in range(n)), "\\" * n + "[" * 100, "$a " * n, "\\(" * n, "\\[a" * n,
               "a $$\n$$\n" * n, "a://_" * n, "<u>" * 5000 + "a" + "</u>" * 5000, "[^a]: b\n\n" * few,
               "[^" * few, "\n" * (few if sanitized() else 2 << 20)]
    with Cluster(1).start() as (node,):
        for number, attack in enumerate(attacks):
            before = cpu_seconds(node)
            status, _, body = call(node, "PUT", f"attack-{number}", "?rich=1", attack, Content_Type=MARKDOWN)
            used = cpu_seconds(node) - before
            if status not in (201, 413) or used > 3 * slow() ** 2:
                raise Failed(f"{attack[:20]!r}: {status} after {used:.1f} s of processor time: {body}")
            if used > 0.3:
                say(f"{attack[:20]!r}: {status} after {used:.1f} s of processor time")
            equal(call(node, "GET", f"attack-{number}", "/digest")[0], 200 if status == 201 else 404, attack[:20])


def slow_markdown_is_stopped():
    """Markdown that passes all counts is stopped by the limit on processor time, but 700 KB of ordinary text are not"""
    section = "## Plan\n\n" + "Some **bold** words, and a [link](a.md). " + "And so on. " * 20 + "\n\n- one\n- two\n\n"
    with Cluster(1, ["--search", "off"]).start() as (node,):
        put(node, "long", MARKDOWN, section * (700000 // len(section)), "?rich=1")
        wide_rows = "a|b\n-|-\n" + ("|" * 60000 + "\n") * 3
        before = cpu_seconds(node)
        status = call(node, "PUT", "wide", "?rich=1", wide_rows, Content_Type=MARKDOWN)[0]
        used = cpu_seconds(node) - before
        if status not in (201, 413) or used > (30 if sanitized() else 3):  # a later cmark-gfm reads it quickly
            raise Failed(f"{status} after {used:.1f} s of processor time")


def large_trees_are_refused():
    """a small request cannot make a node build a huge tree or response, or exceed the size of a document"""
    wide = block("table", block("tableRow", block("tableCell", colspan=1000)))
    with Cluster(1).start() as (node,):
        for kind, body in [(MARKDOWN, "[" + "a\n" * 2000 + "](" + "x" * 14000 + ")"),
                           (MARKDOWN, "|a\n|-\n" + "|b\n" * 50000), (JSON, block("doc", *[wide] * 50)),
                           (JSON, block("doc", *[block("a")] * 100000)), (JSON, block("doc", line("a" * (9 << 20))))]:
            equal(call(node, "PUT", "large", "?rich=1", body, Content_Type=kind)[0], 413, str(body)[:60])
        put(node, "lines", "text/plain", "\n" * 300000, "")
        equal([call(node, "GET", "lines", Accept=kind)[0] for kind in (HTML, JSON, MARKDOWN)], [413, 413, 200], "GET")
        call(node, "PUT", "returns", "", "\r" * 200001)
        equal(call(node, "GET", "returns", Accept=HTML)[0], 413, "GET of many carriage returns")
        equal(call(node, "PUT", "lines", "", block("doc"), Content_Type=JSON)[0], 413, "PUT over many lines")
    with Cluster(1, ["--max-document-bytes", "64KiB"]).start() as (node,):
        equal(call(node, "PUT", "zeros", "?rich=1", "\0" * 30000, Content_Type=MARKDOWN)[0], 413, "text that grows")


class Marked(HTMLParser):
    """Reads HTML as a list of characters and images, each with the blocks and marks around it."""
    SAME = {"del": "s", "thead": None, "tbody": None, "p": None, "input": None, "span": None}

    def __init__(self, html, shown=True):
        super().__init__()
        self.around, self.content, self.tags, self.attributes = [], [], set(), set()
        self.feed(re.sub(r'(?s)<pre data-type="verbatim" hidden>.*?</pre>', "", html) if shown else html)

    def handle_starttag(self, tag, attrs):
        self.tags.add(tag)
        self.attributes.update(name for name, _ in attrs)
        attrs, tag = dict(attrs), self.SAME.get(tag, tag)
        if tag in ("img", "hr"):
            self.add((tag, unquote(attrs.get("src", "")), attrs.get("alt", ""), attrs.get("title")))
        elif tag and tag != "br":
            self.around.append((tag, unquote(attrs.get("href", "")), *map(attrs.get, ("title", "start", "align"))))

    def handle_endtag(self, tag):
        if self.around and self.around[-1][0] == self.SAME.get(tag, tag):
            self.around.pop()

    def handle_data(self, data):
        for character in "".join(data.split()):
            self.add(character)

    def add(self, item):
        self.content.append((item, sorted(set(map(str, self.around)))))


def examples_of_the_specification():
    """the examples of the GFM specification give the HTML that it shows, also after a round trip through Markdown"""
    if not os.path.exists(SPECIFICATION):
        raise Skip(f"{SPECIFICATION} is missing")
    with gzip.open(SPECIFICATION, "rt", encoding="utf-8") as file:
        specification = file.read().replace("→", "\t")
    examples = re.findall(r"^`{32} example ?(\w*)\n(.*?)^\.\n(.*?)^`{32}$", specification, re.S | re.M)
    wrong, changed, compared = [], [], 0
    with Cluster(1).start() as (node,):
        for number, (extension, markdown, html) in enumerate(examples, 1):
            name = f"example-{number}"
            digest = put(node, name, MARKDOWN, markdown)
            ours, written = get(node, name, HTML), get(node, name, MARKDOWN)
            equal(put(node, name, MARKDOWN, written), digest, f"the digest after putting back example {number}")
            # Raw HTML and front matter are shown as source, and so are empty links, wiki links and ragged tables.
            # Bare addresses are not links, and only some schemes are.
            if (extension in ("autolink", "tagfilter") or any(raw in html for raw in re.findall(r"<[^\s>]+", markdown))
                    or markdown.startswith("---\n") or "| boo |" in markdown or re.search(r"\[\]\(|\[\[\*", markdown)
                    or re.search(r'href="(?!https?:|mailto:)[^"/?#]*:', html, re.I)):
                continue
            compared += 1
            html = html.replace('href="#', 'href="#user-content-')  # like the ids that they lead to
            put(node, name + "-copy", MARKDOWN, written)
            if Marked(ours).content != Marked(html).content:
                wrong.append((markdown, ours))
            elif Marked(get(node, name + "-copy", HTML)).content != Marked(html).content:
                changed.append((markdown, written))
    say(f"{len(examples)} examples, {compared} compared")
    equal(compared > 550, True, "most examples are compared")
    equal((wrong, changed), ([], []), "examples that differ, at once and after a round trip")


def the_page_begins_with_html():
    """the editor page has a rich document's title and beginning, up to what the editor draws differently"""
    def beginning(name):
        found = re.search(r'<div id="early"[^>]*><div>(.*?)</div></div>', node.get(f"/?doc={name}").body.decode(), re.S)
        return found and found[1].replace("\n", "")

    def shows(name, wanted):
        wait_until(lambda: beginning(name) == wanted, 30, f"the page of {name} begins with {wanted[:80]}")

    with Cluster(1) as cluster:
        node, = cluster.start()
        if node.get("/").status != 200:
            raise Skip("this build has no pages")
        put(node, "pictured", MARKDOWN, "> - **one** \\<b> ![](https://example.org/a.png) two\n> - three\n\nfour")
        call(node, "PATCH", "pictured", "/data", {"title": "<i>"})
        shows("pictured",
              "<h1>&lt;i&gt;</h1><blockquote><ul><li><p><strong>one</strong> &lt;b&gt; </p></li></ul></blockquote>")
        put(node, "long", MARKDOWN, f"- {'x' * 999}\n" * 50)
        shows("long", "<h1></h1><ul>" + f"<li><p>{'x' * 999}</p></li>" * 5 + "<li></li></ul>")
        put(node, "plain", "text/plain", "\n<b>", "")
        shows("plain", "&lt;b>")


run(the_page_begins_with_html, open_suggestions_count_as_rejected, people_read_no_suggested_text,
    people_read_no_suggested_breaks, edits_beside_a_suggested_paragraph, any_edit_of_the_readers_text_comes_back,
    moved_images_keep_comments_and_widths,
    markdown_comes_back_as_it_was_written, boxes_end_outside,
    a_change_counts_once, references_to_noncharacters, headings_have_addresses, saved_files_can_be_put_back,
    markdown_survives_other_nodes_and_the_command_line, commands_show_notes,
    markdown_changes_only_what_it_can_express, small_changes_of_markdown_stay_small, written_markdown_means_the_same,
    plain_documents_stay_plain, each_format_has_an_etag, comments_and_data_work_in_plain_documents,
    json_does_not_become_the_text, formulas_survive_rewording, streams_stay_in_one_piece, words_stay_in_a_streamed_item,
    scripts_are_harmless, expensive_markdown_is_refused,
    slow_markdown_is_stopped, large_trees_are_refused, examples_of_the_specification)
