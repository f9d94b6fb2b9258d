# SPDX-License-Identifier: Apache-2.0
"""The text and links of an HTML mail, in the form of tests/golden/mail_text.h."""
import re


def mail_text(html: str) -> str:
    text = re.sub(r"[ \t\r\n]+", " ", html)
    text = re.sub(r'<style>.*?</style>| (?:style|class)="[^"]*"', "", text)
    text = re.sub(r'<a href="(.*?)">(.*?)</a>', r"[\1|\2]", text)
    text = re.sub(r"<(?:br|/div|/p|/td|/title)>", "\n", text)
    text = re.sub(" +", " ", re.sub(r"<[^<>\n]*>", "", text))
    return "".join(f"{trimmed}\n" for line in text.split("\n") if (trimmed := line.strip(" ")))
