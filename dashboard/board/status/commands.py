"""Puts a command's name before its effect, and fits a headline to its line."""

import re
from collections.abc import Sequence

from dashboard.board.status.schemas import StatusLine, Words
from scheduler.engine.formatting import join_sentences, strip_markup
from scheduler.models.edit import Edit
from scheduler.selectors.edits import EditLog
from scheduler.what_if.fit_errors import capitalize_phrase

_MAX_LENGTH = 127  # characters that fit beside Undo and Compare at 1,366 px
_MAX_STEP_LENGTH = 150  # the same without buttons
_SENTENCE = re.compile(r"(?:`[^`]*`|.)+?(?:\.(?= )|$)")
_CAUSE = re.compile(r"((?:[^ ]+ ){3,}?[^ ]+)[:.] (.+)")  # after at least four words, as fewer are only a name


def list_command_rows(log: EditLog) -> Sequence[Edit]:
    """Return the edits of the latest command that can matter to scheduling."""
    number = next((edit.number for edit in reversed(log.edits) if not edit.is_inert), None)
    return [row for edit, row in zip(log.edits, log.rows, strict=True) if edit.number == number]


def add_title(line: StatusLine, title: str, effect: Words, next_step: str = "") -> Words:
    """What does not fit in the headline goes to the note: the effect's cause, and then the title."""
    room = _MAX_LENGTH - sum(len(marker.label) for marker in line.markers)
    sentence, note = effect.sentence, effect.note
    if len(strip_markup(sentence)) > room and line.page.kind == "lanes" and (parts := _CAUSE.fullmatch(sentence)):
        sentence, note = f"{parts[1]}.", join_sentences(capitalize_phrase(parts[2]), note)
    titled = join_sentences(f"{title}.", sentence)
    if len(strip_markup(titled)) <= room:
        return effect._replace(sentence=titled, note=join_sentences(note, next_step))
    return effect._replace(sentence=sentence, note=join_sentences(note, f"{title}.", next_step))


def fit_step(line: StatusLine, step: str, note: str) -> Words:
    """The sentences that do not fit in the headline begin the note, if the page has one."""
    sentences = _SENTENCE.findall(step)
    while line.page.kind == "lanes" and sentences[1:] and len(strip_markup("".join(sentences))) > _MAX_STEP_LENGTH:
        note = join_sentences(sentences.pop().strip(), note)
    return Words("".join(sentences), note)
