// SPDX-License-Identifier: Apache-2.0
// The dialog that sends a share group's dead letters back to their topics.

import { ApiError, call } from "./api.js";
import { openChange } from "./change.js";
import { count, plural, sum } from "./format.js";
import { InputError } from "./input.js";
import { onGroup, onTopic } from "./rights.js";
import { definitions, field, notice, select } from "./widgets.js";

/** @typedef {import("./api.js").Message} Message */
/**
 * @typedef {object} Report
 * @property {string} topic
 * @property {boolean} isComplete
 * @property {number} otherLockSeconds if another redrive is running, how long its lock would outlast it; otherwise 0
 * @property {string} checkError the first error that the redrive would get
 * @property {number} accepted the records that would be sent before it
 * @property {number} aborted
 * @property {number} errorCode
 * @property {string} errorMessage
 * @property {string} repeats the records that an earlier redrive may have sent already
 * @property {string} unrecorded after an error, those that this one may have sent
 * @property {Message[]} ends
 * @property {Message[]} counts
 * @property {Message[]} letters
 */

/** @type {Record<string, string>} */
export const CAUSES = { rejected: "Rejected", "delivery-limit": "Delivery limit", expired: "Expired", other: "Other" };

export function causeChoice() {
  return select([["", "All causes"], ...Object.entries(CAUSES)]);
}

/**
 * @param {Report} report
 * @param {"records" | "missing"} kind
 */
export function total({ counts }, kind) {
  return sum(counts.map((one) => one[kind]));
}

/** @param {string} group */
export function rightToRedrive(group) {
  return onGroup("Read", `${group}.redrive`);
}

/** @param {Report} report */
function redrivePreview(report) {
  const missing = total(report, "missing");
  return [
    report.checkError !== "" &&
      notice(
        "bad",
        `Only ${count(report.accepted)} of ${plural(total(report, "records"), "record")} can be sent now`,
        `The redrive would stop at a refusal by ${report.checkError}. The rest stays for the next one.`,
      ),
    definitions(
      report.counts.map(({ topic, cause, records }) => [`${CAUSES[cause]}, to ${topic}`, plural(records, "record")]),
      "even",
    ),
    notice(
      "warn",
      "Every group of these topics reads them again",
      "They go to the end of their partitions. In a compacted topic they replace later records of their keys.",
    ),
    report.repeats !== "" &&
      notice("warn", "Some records may repeat", `An earlier redrive may have sent ${report.repeats} already.`),
    missing > 0 &&
      notice(
        "warn",
        `${plural(missing, "record")} cannot be sent`,
        "They are deleted, and their dead letters have no copy.",
      ),
    report.aborted > 0 && notice("info", `${plural(report.aborted, "record")} of aborted transactions will be skipped`),
    !report.isComplete &&
      notice("info", "There are more dead letters", "Redrive again for the next ones, or use ottla group redrive."),
  ];
}

/**
 * Each call works for a few seconds. The broker keeps the lock of the run between them.
 * @param {import("./change.js").Tally} tally
 * @param {{group: string, cause: string}} choice
 * @param {Report} planned
 */
async function sendBack(tally, choice, planned) {
  const run = Array.from(crypto.getRandomValues(new Uint32Array(2)), (part) => part.toString(16)).join("");
  const params = { ...choice, topic: planned.topic, ends: planned.ends, run };
  const wanted = total(planned, "records");
  /** @type {string[]} */
  const repeats = [];
  let sent = 0;
  const rest = () => `the ${sent > 0 ? "other " : ""}${plural(wanted - sent, "record")}`;
  for (let isComplete = false; !isComplete; ) {
    tally.showProgress(`Sent ${count(sent)} of ${plural(wanted, "record")}. It goes on while this tab is open.`);
    /** @type {Report} */
    const report = await tally.send("Redrive", params, { parts: [rest()], results: () => [] });
    sent += total(report, "records");
    if (sent > 0) tally.done = [`${count(sent)} of ${plural(wanted, "record")}`];
    tally.parts = new Set(sent < wanted ? [report.unrecorded ? `the rest of ${rest()}` : rest()] : []);
    if (report.repeats) repeats.push(report.repeats);
    if (report.unrecorded) tally.unknown.push(`${report.unrecorded}, which may repeat`);
    if (report.errorCode) throw new ApiError(report.errorMessage || "The redrive has failed.");
    isComplete = report.isComplete;
  }
  const fewer = sent < wanted ? ` The other ${count(wanted - sent)} were sent or deleted since the preview.` : "";
  if (sent === 0 && wanted > 0) throw new ApiError("The records were sent or deleted since the preview.");
  const repeated = repeats.length > 0 ? ` These may have repeated: ${repeats.join(", and ")}.` : "";
  return { text: `Sent ${plural(sent, "record")} again.${fewer}${repeated}` };
}

/**
 * @param {string} group
 * @param {string} chosen a cause
 * @param {() => void} onEnd
 */
export function redrive(group, chosen, onEnd) {
  const choice = causeChoice();
  choice.value = chosen;
  /** @type {Parameters<typeof openChange>[2]} */
  const plan = async (basis) => {
    const cause = choice.value;
    /** @type {Report} */
    const planned = await call("CheckRedrive", { group, cause });
    const { otherLockSeconds, checkError, accepted } = planned;
    if (otherLockSeconds > 0)
      throw new ApiError(
        `Another redrive of this group is running. If it has died, try again in ${otherLockSeconds} s.`,
      );
    if (planned.isComplete && planned.counts.length === 0) throw new InputError("There are no such dead letters.");
    const topics = [...new Set(planned.counts.filter(({ records }) => records > 0).map(({ topic }) => topic))];
    await basis.need(
      rightToRedrive(group),
      onGroup("Read", [group, "redrive", cause].filter(Boolean).join(".")),
      ...topics.map((topic) => onTopic("Write", topic)),
    );
    if (checkError && accepted === 0) throw new ApiError(`The records would be refused by ${checkError}`);
    await basis.partitions(...new Set([planned.topic, ...topics]));
    return {
      verb: `Send ${checkError ? `${count(accepted)} of ` : ""}${plural(total(planned, "records"), "record")}`,
      preview: redrivePreview(planned),
      apply: (tally) => sendBack(tally, { group, cause }, planned),
      ifUnknown: "The next redrive skips what was sent, and its preview names the records that may repeat.",
    };
  };
  openChange("Redrive dead letters", field("Cause", choice), plan, onEnd);
}
