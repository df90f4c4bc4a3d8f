import { expect, test } from "@playwright/test";
import { cutAt, fromText, fromTyped, piecesOf, toTyped } from "../src/keys/bytes";
import { linkTo, placeOf, START } from "../src/keys/place";

const ALL_BYTES = String.fromCharCode(...Array(256).keys());

test("every key comes back from the field and from a link", () => {
  for (const key of [ALL_BYTES, "\\x41\\\xff", "%41&from=+?key=#", fromText("\ufeffé\ufffd ")]) {
    expect(fromTyped(toTyped(key))).toBe(key);
    const place = { ...START, prefix: key, key };
    expect(placeOf(new URL(linkTo(place), "http://localhost").hash)).toEqual(place);
  }
});

test("a damaged link still leads somewhere", () => {
  expect(placeOf("#keys?prefix=%z%&separators=\\&other")).toEqual({ ...START, prefix: "%z%" });
});

test("only what cannot be read is escaped", () => {
  const text = "größe\t日本 😀\nשלום ";
  expect(piecesOf(fromText(text), "value")).toEqual([{ text, escaped: false }]);
  const unseen = [..."\0\n\x7f\x85 \xa0\u200b\u202e\u2066\u3164\ufeff"].map(fromText);
  const invalid = ["\x80", "\xc0\xaf", "\xe0\x80\xaf", "\xed\xa0\x80", "\xe2\x82"];
  for (const key of [...unseen, ...invalid]) expect(toTyped(key)).toMatch(/^(\\x..)+$/);
});

test("a cut splits no character", () => {
  expect([1, 2, 4, 5].map((index) => cutAt(fromText("a😀b"), index))).toEqual([1, 1, 1, 5]);
});
