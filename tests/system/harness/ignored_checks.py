"""`sh -e` goes on after `! command`, whatever its result. The harness refuses a script with such a check, which cannot fail."""
import re

TOKEN = re.compile(r"""
    (?P<blank>  [ \t]+ | \\\n | \#[^\n]* )
  | (?P<mark>   && | \|\| | ;; | [;|&()\n] )
  | (?P<word>   \[\[\s.*?\s\]\] | (?: '[^']*' | "(?:\\.|[^"\\])*" | \\. | [<>]& | [^ \t\n;|&()] )+ )""", re.VERBOSE | re.DOTALL)
HERE_DOCUMENT = re.compile(r"""(?<!<)<<-?\s*['"]?(\w+)['"]?([^\n]*)\n.*?^\s*\1$""", re.DOTALL | re.MULTILINE)
CONDITIONS, BODIES = ("if", "elif", "while", "until"), ("then", "do")


def words_of(script: str) -> list[str]:
    """A line break counts as a semicolon, unless the command goes on."""
    words: list[str] = []
    for token in TOKEN.finditer(HERE_DOCUMENT.sub(r"\2", script)):
        if token.lastgroup == "blank" or (token[0] == "\n" and (not words or words[-1] in ("&&", "||", "|", ";"))):
            continue
        words.append(";" if token[0] == "\n" else token[0])
    return words


def ignored_negation(words: list[str]) -> str | None:
    """The words begin with `!`. Its result counts before `||`, and at the end of the script or of a subshell."""
    depth = 0
    for index, word in enumerate(words):
        depth += (word == "(") - (word == ")")
        if depth < 0 or (depth == 0 and word == "||"):
            return None
        if depth == 0 and word in (";", ";;", "&"):
            return None if words[index + 1:index + 2] in ([], [")"]) else " ".join(words[:index])
    return None


def ignored_checks(script: str) -> list[str]:
    words, found, begins_command, in_condition = words_of(script), [], True, False
    for index, word in enumerate(words):
        if begins_command and word in (*CONDITIONS, *BODIES):
            in_condition = word in CONDITIONS
        if begins_command and word == "!" and not in_condition and (check := ignored_negation(words[index:])):
            found.append(check)
        begins_command = word in (";", ";;", "&", "&&", "||", "(", ")") or (
            begins_command and word in (*CONDITIONS, *BODIES, "else", "{"))
    return found


def refuse_ignored_checks(arguments: list[object]) -> None:
    """The error is no LabError, because a wait would swallow that."""
    words = list(map(str, arguments))
    for shell, options, script in zip(words, words[1:], words[2:]):
        if re.fullmatch(r"(.*/)?(ba)?sh", shell) and re.fullmatch(r"-\w*e\w*c", options) and (found := ignored_checks(script)):
            raise ValueError(f"'{found[0]}' cannot fail, because '{shell} -e' ignores its result. Write '{found[0]} || exit 1'.")
