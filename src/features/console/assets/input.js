// SPDX-License-Identifier: Apache-2.0
// Reads what users type. Each function returns exactly what was meant, or throws an error that says what is wrong.

import { settingMeaning, settingUnit, TIME_UNITS, timeInSeconds } from "./format.js";

export class InputError extends Error {}

/**
 * Thousands separators are accepted, because the console shows them.
 * @param {string} text
 * @param {string} what
 * @param {number} min
 */
export function parseInteger(text, what, min = 0) {
  const number = /^\s*[+-]?(\d+|[1-9]\d{0,2}(,\d{3})+)\s*$/.test(text) ? Number(text.replaceAll(",", "")) : Number.NaN;
  if (Number.isSafeInteger(number) && number >= min) return number;
  throw new InputError(`${what} must be a whole number${min >= 0 ? ` of ${min} or more` : ""}, not "${text}".`);
}

const NUMBER = String.raw`(?:[1-9]\d{0,2}(?:,\d{3})+|\d+)(?:\.\d+)?`;

/** @param {string | undefined} text a match of NUMBER */
function numberOf(text) {
  return Number(text?.replaceAll(",", ""));
}

/**
 * A size or a rate such as `1,024`, `1.5 GiB` or `100 KiB/s`. KiB and K are 1,024 bytes, and kB is 1,000.
 * @param {string} text
 * @param {string} what
 */
export function parseBytes(text, what) {
  const pattern = new RegExp(String.raw`^(${NUMBER})\s*(?:([KMGTP])(iB|B)?|B|bytes?)?(?:\s*/\s*s)?$`, "i");
  const [, digits, prefix = "", suffix = ""] = pattern.exec(text.trim()) ?? [];
  const power = prefix ? "KMGTP".indexOf(prefix.toUpperCase()) + 1 : 0;
  const exact = numberOf(digits) * (suffix.length === 1 ? 1000 : 1024) ** power;
  const value = prefix && exact >= 1 ? Math.round(exact) : exact;
  // Mb means megabits to some users and megabytes to others.
  if (Number.isSafeInteger(value) && !(suffix === "b" && prefix === prefix.toUpperCase())) return value;
  throw new InputError(`${what} must be a number of bytes like 1024 or 10 MiB, not "${text}".`);
}

/** @type {[names: RegExp, milliseconds: number][]} */
const DURATION_UNITS = [
  [/^(ms|milliseconds?)$/i, TIME_UNITS.ms],
  [/^(s|secs?|seconds?)$/i, TIME_UNITS.s],
  [/^(m|[mM]ins?|[mM]inutes?)$/, TIME_UNITS.min],
  [/^(h|hours?)$/i, TIME_UNITS.h],
  [/^(d|days?)$/i, TIME_UNITS.day],
  [/^(w|weeks?)$/i, 7 * TIME_UNITS.day],
];

/**
 * The milliseconds in a text such as `3 days` or `1 h 30 min`. A number alone is milliseconds.
 * @param {string} text
 * @param {string} what
 */
export function parseDuration(text, what) {
  const withUnit = /\d$/.test(text.trim()) && !/[^\d,]/.test(text.trim()) ? `${text} ms` : text;
  let total = withUnit.trim() === "" ? Number.NaN : 0;
  const rest = withUnit.replace(new RegExp(String.raw`\s*(${NUMBER})\s*([a-z]+)\s*`, "giy"), (_, digits, name) => {
    total += numberOf(digits) * (DURATION_UNITS.find(([names]) => names.test(name))?.[1] ?? Number.NaN);
    return "";
  });
  const value = Number(total.toFixed(3)); // 1.1 h is no exact product of binary fractions.
  if (rest === "" && Number.isSafeInteger(value)) return value;
  throw new InputError(`${what} must be a length of time like 500 ms, 1 h 30 min or 3 days, not "${text}".`);
}

/**
 * The value that the broker gets for what the user typed. A setting with a unit takes it in any form that a page shows,
 * also the number together with its meaning. The broker judges all other values.
 * @param {string} name
 * @param {string} text
 */
export function parseSetting(name, text) {
  const [unit, given] = [settingUnit(name), text.trim()];
  if (unit === undefined) return text;
  if (/^(-?\d+|\d(\.\d+)?E\d+|)$/.test(given)) return given;
  const [, number, meaning] = /^(\d+)\s+\(?(.*?)\)?$/.exec(given) ?? [];
  if (number && meaning === settingMeaning(name, number)) return number;
  if (/^[\d,]+$/.test(given)) return String(parseInteger(given, name));
  if (typeof unit !== "number") return String(parseBytes(given, name));
  const value = parseDuration(given, name) / unit;
  if (Number.isInteger(value)) return String(value);
  throw new InputError(`${name} takes only whole ${name.split(".").at(-1)}, not "${text}".`);
}

/**
 * A quota such as `100 KiB/s`, `25%` or `10/s`.
 * @param {string} text
 * @param {string} key
 */
export function parseQuota(text, key) {
  const unit = key.endsWith("percentage") ? "%" : "/s";
  const value = key.endsWith("byte_rate")
    ? parseBytes(text, key)
    : numberOf(new RegExp(String.raw`^(${NUMBER})\s*(?:${unit})?$`).exec(text.trim())?.[1]);
  if (value > 0 && value <= Number.MAX_SAFE_INTEGER) return value;
  throw new InputError(`${key} must be a number above 0, not "${text}".`);
}

/**
 * A time as the console shows it, in Unix milliseconds. Without a zone, it is in the browser's.
 * @param {string} text
 */
export function parseTime(text) {
  const pattern = /^(\d{4}-\d\d-\d\d)(?:[ T]+(\d\d:\d\d(?::\d\d(?:\.\d{1,3})?)?))?\s*(Z|UTC|[+-]\d\d:\d\d)?$/;
  const [, day, clock = "00:00", zone = ""] = pattern.exec(text.trim().toUpperCase()) ?? [];
  const milliseconds = Date.parse(`${day}T${clock}${zone.replace("UTC", "Z")}`);
  // Date.parse takes 30 February for a day in March.
  if (day && !Number.isNaN(milliseconds) && new Date(day).toISOString().startsWith(day))
    return Math.max(milliseconds, 0);
  throw new InputError(`"${text}" is not a time like ${timeInSeconds(Date.now())}.`);
}

/**
 * The partitions that a text like `0, 2, 5-7` names; all for an empty text.
 * @template {{partition: number}} P
 * @param {string} text
 * @param {P[]} partitions
 */
export function choosePartitions(text, partitions) {
  if (text.trim() === "") return partitions;
  const known = new Set(partitions.map(({ partition }) => partition));
  const ranges = text.split(",").map((part) => {
    const [, first, last = first] = /^\s*(\d+)\s*(?:[-–]\s*(\d+)\s*)?$/.exec(part)?.filter(Boolean).map(Number) ?? [];
    if (!(first <= last)) throw new InputError(`"${text}" is not a list of partitions like 0, 2, 5-7.`);
    for (const end of [first, last]) if (!known.has(end)) throw new InputError(`There is no partition ${end}.`);
    return [first, last];
  });
  return partitions.filter(({ partition }) => ranges.some(([first, last]) => first <= partition && partition <= last));
}

/**
 * One `name=value` on each line that is not blank, without the spaces around them.
 * @param {string} text
 * @param {string} what
 */
export function parsePairs(text, what) {
  return text.split("\n").flatMap((line, index) => {
    if (line.trim() === "") return [];
    const at = line.indexOf("=");
    const name = line.slice(0, Math.max(at, 0)).trim();
    if (name === "") throw new InputError(`Line ${index + 1} of the ${what} is not name=value.`);
    return [{ name, value: line.slice(at + 1).trim() }];
  });
}

/**
 * @param {string} text
 * @param {string} format text, json, int32, int64, hex or null
 * @param {string} what
 * @returns {import("./format.js").Field}
 */
export function encode(text, format, what) {
  if (format === "null") return null;
  let bytes = new TextEncoder().encode(text);
  if (format === "json") {
    try {
      JSON.parse(text);
    } catch (error) {
      throw new InputError(`${what} is not JSON: ${/** @type {Error} */ (error).message}`);
    }
  } else if (format === "hex") {
    if (!/^\s*([0-9a-f]{2}\s*)*$/i.test(text)) throw new InputError(`${what} must be pairs of hexadecimal digits.`);
    bytes = Uint8Array.from(text.match(/\w\w/g) ?? [], (pair) => Number.parseInt(pair, 16));
  } else if (format !== "text") {
    const bits = format === "int32" ? 32 : 64;
    if (!/^\s*-?\d+\s*$/.test(text) || BigInt.asIntN(bits, BigInt(text)) !== BigInt(text))
      throw new InputError(`${what} must be an integer that fits into ${bits} bits.`);
    const view = new DataView(new ArrayBuffer(8));
    view.setBigInt64(0, BigInt(text));
    bytes = new Uint8Array(view.buffer, 8 - bits / 8);
  }
  return [btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join("")), bytes.length];
}

const STRING = String.raw`"(?:[^"\\\p{Cc}]|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*"`;
const NAME = String.raw`${STRING}|[\p{L}\p{N}_@$-]+`;
const PATH = String.raw`\.?(?:${NAME})(?:\.(?:${NAME})|\[(?:\d+|${STRING})\])*`;
const OPERAND = String.raw`${STRING}|'[^']*'|[\p{L}\p{N}_@$.:/+-]+`;
const CONDITION = new RegExp(String.raw`^(${PATH})\s*(==?|!=|<=?|>=?|~)\s*(${OPERAND})(?:$|\s+(?:and|AND|&&)\s+)`, "u");
const LITERAL = /^(true|false|null|-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?)$/;

/**
 * The conditions in a text like `total > 100 and key.region = "eu"`. Operands stay JSON texts, so that large numbers keep
 * their digits.
 * @param {string} text
 */
export function parseFilter(text) {
  const conditions = [];
  for (let rest = text.trim(); rest !== ""; ) {
    const found = CONDITION.exec(rest);
    if (!found)
      throw new InputError(
        `Cannot read the filter at "${rest}". Write conditions like total > 100 and status = "paid".`,
      );
    const [all, field, operator, word] = found;
    const path = [...field.replace(/^\$\./, "").matchAll(new RegExp(NAME, "gu"))].map(([name]) =>
      name[0] === '"' ? JSON.parse(name) : name,
    );
    if (!/^(key|value)($|[.[])/.test(field)) path.unshift("value");
    const isJson = word[0] === '"' || (operator !== "~" && LITERAL.test(word));
    conditions.push({
      path,
      operator: operator.replace("==", "="),
      operand: isJson ? word : JSON.stringify(word.replace(/^'|'$/g, "")),
    });
    rest = rest.slice(all.length);
  }
  return conditions;
}
