// SPDX-License-Identifier: Apache-2.0
// The list of groups, and the page of one group.

import { call, groupBy, keyOf } from "./api.js";
import { h, link, show } from "./dom.js";
import { atLeast, count, duration, plural, ranges, sum, timeInSeconds } from "./format.js";
import { lagHistory } from "./history.js";
import { queueSections } from "./queue.js";
import { addUncommitted, describeGroups, inputTopics, listGroups, loadGroup, measureLag, totalLag } from "./lag.js";
import { deleteGroup, resetOffsets } from "./offsets.js";
import { offer, onGroup } from "./rights.js";
import { folded, numbers, Table, texts } from "./table.js";
import { badge, button, notice, section, stat } from "./widgets.js";

/** @typedef {import("./lag.js").Group} Group */
/** @typedef {import("./api.js").Message} Message */
/** @typedef {import("./page.js").Page} Page */
/** @typedef {{when: number, kind: string, text: string}} Rebalance */

/** With more groups, only those on the visible page get their lag. */
const MAX_DESCRIBED = 500;

/** Such a group only keeps the position of a redrive, so its lag means nothing. */
const REDRIVE_POSITION = /.\.redrive(\.[a-z-]+)?$/;

/** As in the health check. */
const LATE_SECONDS = 5;

/** @param {Group} group */
function queuesOf({ positions = [] }) {
  return positions.flatMap(({ share }) => share?.queue ?? []);
}

/** @param {Group} group */
function stateBadge(group) {
  const { state } = group;
  if (queuesOf(group).some(({ lateMs }) => lateMs >= LATE_SECONDS * 1000))
    return [badge("bad", "Late"), badge("plain", state)];
  return badge(state === "Stable" ? "good" : state === "Empty" || state === "Dead" ? "plain" : "warn", state);
}

/**
 * @param {Group} group
 * @returns {Rebalance[]} newest first
 */
function rebalancesOf({ causes = [] }) {
  return causes.toReversed().map((cause) => {
    const [when, kind, ...words] = cause.split(" ");
    return { when: Date.parse(when), kind: kind.replaceAll("_", " "), text: words.join(" ") };
  });
}

/**
 * @param {string} title
 * @param {"records" | "seconds"} name
 * @param {typeof count} format
 * @returns {import("./table.js").Column<Group>}
 */
function lagColumn(title, name, format) {
  const cell = (/** @type {Group} */ { id, positions }) => {
    if (REDRIVE_POSITION.test(id)) return "–";
    const lag = totalLag(positions);
    return atLeast(format(lag[name]), lag.offline + lag.uncommitted);
  };
  return { title, kind: "number", sort: ({ positions }) => totalLag(positions)[name], cell };
}

/**
 * @param {Page} page
 * @param {string} [topic] only the groups that read it, with their lag on it
 */
export function groupTable(page, topic) {
  /** @type {import("./table.js").Column<Group>[]} */
  const columns = [
    texts(
      "Group",
      ({ id }) => id,
      "name",
      ({ id, positions }) => {
        const { offline, uncommitted } = totalLag(positions);
        return [
          link(id || "(empty id)", "groups", id),
          offline > 0 && badge("bad", `${plural(offline, "partition")} offline`),
          uncommitted > 0 && badge("warn", `${plural(uncommitted, "partition")} without a commit`),
          positions?.some(({ heldBy }) => heldBy) && badge("warn", "Open transaction"),
        ];
      },
    ),
    texts("State", ({ state }) => state, "", stateBadge),
    texts("Protocol", ({ type }) => type),
    numbers("Members", ({ members }) => members?.length),
    texts("Last rebalance", (group) => rebalancesOf(group)[0]?.kind ?? "–"),
    lagColumn("Lag", "records", count),
    lagColumn("Behind by", "seconds", duration),
  ];
  const table = new Table(columns, {
    empty: topic ? "No group reads this topic." : "There are no groups to show.",
    filter: ["Filter groups", ({ id }) => id],
    onChange: () => isPartial && refresh(),
  });
  const gaps = h("div", "stack");
  let isPartial = false;
  const refresh = page.poll(
    async (cluster) => {
      let groups = await listGroups(cluster);
      isPartial = !topic && groups.length > MAX_DESCRIBED;
      if (isPartial && table.visible.length === 0) table.update(groups);
      const visible = new Set(table.visible.map(({ id }) => id));
      await describeGroups(cluster, isPartial ? groups.filter(({ id }) => visible.has(id)) : groups);
      if (topic) {
        for (const group of groups) group.positions = group.positions?.filter((position) => position.topic === topic);
        groups = groups.filter(({ positions }) => positions?.length);
      }
      await addUncommitted(cluster, groups);
      await measureLag(
        cluster,
        groups.flatMap(({ positions }) => positions ?? []),
      );
      table.update(groups);
      const offline = await call("OfflineCoordinators");
      show(
        gaps,
        offline > 0 &&
          notice("warn", "Groups may be missing", `__consumer_offsets has ${plural(offline, "offline partition")}.`),
      );
    },
    undefined,
    { parts: [table.element] },
  );
  return h("div", "stack", gaps, table.element);
}

/** @param {Page} page */
export function groupsPage(page) {
  page.render("Groups", {}, groupTable(page));
}

/** @param {import("./lag.js").Member} member */
function memberLines({ clientId, instanceId, id }) {
  return [h("div", "strong", clientId), instanceId && h("div", "mono", instanceId), h("div", "muted mono", id)];
}

/** @param {import("./lag.js").Member | undefined} member */
function memberText(member) {
  return member ? [member.clientId, member.instanceId, member.id, member.host].join(" ") : "";
}

/** @param {Group} group */
function transactionNotices({ positions = [] }) {
  const held = groupBy(
    positions.filter(({ heldBy }) => heldBy),
    ({ heldBy }) => heldBy?.producerId,
  );
  return [...held.values()].map((waiting) => {
    const { id, producerId, seconds } = /** @type {import("./lag.js").OpenTransaction} */ (waiting[0].heldBy);
    const places = [...groupBy(waiting, ({ topic }) => topic)].map(
      ([topic, all]) => `${topic} (${ranges(all.map(({ partition }) => partition))})`,
    );
    return notice(
      "warn",
      "An open transaction holds back read_committed consumers",
      `The next record of ${places.join(", ")} belongs to `,
      id === undefined
        ? `a transaction of producer ${producerId}. Your ACLs hide it, or its coordinator does not list it.`
        : ["the transaction ", link(id, "transactions", id), `, which has been open for ${duration(seconds)}.`],
    );
  });
}

/**
 * @param {boolean} isShare
 * @param {boolean} isQueue
 */
function positionTable(isShare, isQueue = false) {
  /** @type {import("./table.js").Column<import("./lag.js").Position>[]} */
  const delivery = [
    numbers("In flight", ({ share }) => share?.inFlight),
    numbers("Redeliveries", ({ share }) => share?.redeliveries),
  ];
  if (isQueue) delivery.push(numbers("Not due", ({ share }) => share?.queue?.notDue));
  /** @type {import("./table.js").Column<import("./lag.js").Position>[]} */
  const columns = [
    texts(
      "Topic",
      ({ topic, partition }) => `${topic} ${partition}`,
      "name",
      ({ topic, isOffline, share, deleted = 0, committed, retained = 0, heldBy }) => [
        link(topic, "topics", topic),
        isOffline && badge("bad", "Offline"),
        heldBy && badge("warn", "Open transaction"),
        committed === undefined && retained > 0 && badge("warn", `No commit, ${plural(retained, "record")}`),
        deleted > 0 && badge("warn", `${count(deleted)} deleted unread`),
        ...["in back-off", "delayed", "behind their key"].map((cause, index) => {
          const waiting = share?.waiting[index] ?? 0;
          return waiting > 0 && badge("info", `${count(waiting)} ${cause}`);
        }),
      ],
    ),
    numbers("Partition", ({ partition }) => partition),
    isShare
      ? numbers("Consumers", ({ share }) => share?.consumers)
      : texts(
          "Consumer",
          ({ owner }) => memberText(owner),
          "name member",
          ({ owner }) => (owner ? [...memberLines(owner), h("div", "muted mono", owner.host)] : "–"),
        ),
    numbers(isShare ? "Start offset" : "Committed", ({ committed }) => committed),
    numbers("High watermark", ({ end }) => end),
    ...(isShare ? delivery : []),
    numbers(isQueue ? "Due" : "Lag", ({ lag }) => lag),
    numbers(isQueue ? "Late by" : "Behind by", ({ seconds }) => seconds, duration),
  ];
  return new Table(columns, {
    empty: "The group has committed no offsets.",
    filter: ["Filter by topic or consumer", (position) => `${keyOf(position)} ${memberText(position.owner)}`],
  });
}

function topologyTable() {
  const links = (/** @type {string[]} */ topics) => topics.map((topic) => h("div", {}, link(topic, "topics", topic)));
  /** @type {import("./table.js").Column<Message>[]} */
  const columns = [
    texts("Subtopology", ({ subtopologyId }) => subtopologyId),
    { title: "Reads", kind: "name", cell: (one) => links(inputTopics(one)) },
    { title: "Repartitions to", kind: "name", cell: (one) => links(one.repartitionSinkTopics) },
    {
      title: "Changelogs",
      kind: "name",
      cell: (one) => links(one.stateChangelogTopics.map((/** @type {Message} */ { name }) => name)),
    },
  ];
  return new Table(columns, { empty: "The group has no topology." });
}

/** @param {Message[]} tasks */
function taskNames(tasks = []) {
  const lines = tasks.map(({ subtopologyId, partitions }) =>
    h(
      "div",
      {},
      partitions.length > 10
        ? `${subtopologyId}_{${ranges(partitions)}}`
        : partitions.map((/** @type {number} */ partition) => `${subtopologyId}_${partition}`).join(", "),
    ),
  );
  return lines.length > 0 ? folded(lines, 10) : "–";
}

/** @param {boolean} isStreams */
function memberTable(isStreams) {
  /** @type {import("./table.js").Column<import("./lag.js").Member>[]} */
  const columns = [
    texts("Client", memberText, "name member", memberLines),
    texts("Host", ({ host }) => host, "mono"),
    {
      title: "Assigned partitions",
      kind: "name",
      cell: ({ assigned }) =>
        folded(
          [...groupBy(assigned, ({ topic }) => topic)].map(([topic, all]) =>
            h("div", {}, `${topic}: ${ranges(all.map(({ partition }) => partition))}`),
          ),
          10,
        ),
    },
  ];
  if (isStreams) {
    columns.pop();
    columns.push(
      texts("Process", ({ process }) => process ?? "", "mono name"),
      { title: "Active tasks", kind: "name", cell: ({ tasks }) => taskNames(tasks?.activeTasks) },
      { title: "Standby tasks", kind: "name", cell: ({ tasks }) => taskNames(tasks?.standbyTasks) },
    );
  }
  return new Table(columns, { empty: "The group has no members." });
}

function rebalanceTable() {
  /** @type {import("./table.js").Column<Rebalance>[]} */
  const columns = [
    { title: "Time", kind: "nowrap", cell: ({ when }) => timeInSeconds(when) },
    { title: "Cause", cell: ({ kind }) => badge(kind.includes("timeout") ? "warn" : "plain", kind) },
    { title: "Details", kind: "name", cell: ({ text }) => text },
  ];
  return new Table(columns, { empty: "The coordinator has seen no rebalance of this group." });
}

/** @param {Group} group */
function lagCards(group) {
  const { records, seconds, offline, uncommitted, retained } = totalLag(group.positions);
  const [total, age] = [count(records), duration(seconds)].map((text) => atLeast(text, offline + uncommitted));
  const gaps = [
    offline > 0 && badge("bad", `without ${plural(offline, "offline partition")}`),
    uncommitted > 0 &&
      h("div", {}, `and up to ${count(retained)} in ${plural(uncommitted, "partition")} without a commit`),
  ];
  const queues = queuesOf(group);
  if (queues.length === 0)
    return [
      stat("Lag", total, [!offline && "records", ...gaps]),
      stat("Behind by", age, "age of the oldest unread record"),
    ];
  const unexamined = sum(queues.map((one) => one.unexamined));
  return [
    stat("Due", total, [
      `${count(sum(queues.map(({ notDue }) => notDue)))} more are not due yet`,
      unexamined > 0 && h("div", {}, `${count(unexamined)} count as due until they are examined`),
      ...gaps,
    ]),
    stat("Late by", age, "at least, for the record that has been due longest"),
  ];
}

/**
 * @param {Page} page
 * @param {string} id
 */
export function groupPage(page, id) {
  /** @type {string[]} */
  let topics = [];
  const reset = button("Reset offsets", () => resetOffsets(id, topics, refresh));
  reset.disabled = true;
  const remove = button("Delete group", () => deleteGroup(id));
  const actions = [offer(page, onGroup("Read", id), reset), offer(page, onGroup("Delete", id), remove)];
  const stats = h("div", "grid four");
  const [held, sections] = [h("div", "stack"), h("div", "page")];
  const [topology, rebalances] = [topologyTable(), rebalanceTable()];
  let [type, positions, members] = ["", positionTable(false), memberTable(false)];
  const history = section("History", lagHistory(page, id));
  /** @type {ReturnType<typeof queueSections> | undefined} */
  let queue;
  sections.append(history);
  page.render(id, { parent: ["Groups", "groups"], actions }, held, stats, sections);
  const refresh = page.poll(async (cluster) => {
    const group = await loadGroup(cluster, id);
    const { coordinator } = group;
    topics = [...new Set(group.positions?.map(({ topic }) => topic))].sort();
    reset.disabled = false;
    await addUncommitted(cluster, [group]);
    await measureLag(cluster, group.positions ?? []);
    show(
      stats,
      stat("State", stateBadge(group), ["coordinated by ", link(`broker ${coordinator}`, "brokers", coordinator)]),
      stat("Members", count(group.members?.length), [
        `${group.type} protocol`,
        group.assignor && `, ${group.assignor}`,
      ]),
      lagCards(group),
    );
    show(held, transactionNotices(group));
    const kind = queuesOf(group).length > 0 ? "queue" : group.type;
    if (type !== kind) {
      type = kind;
      if (group.type === "share") queue ??= queueSections(page, id, () => topics);
      [positions, members] = [positionTable(group.type === "share", type === "queue"), memberTable(type === "streams")];
      sections.replaceChildren();
      show(
        sections,
        section("Offsets", positions.element),
        queue?.letters,
        history,
        section("Members", members.element),
        type === "streams" && section("Topology", topology.element),
        section("Last rebalances", rebalances.element),
        queue?.settings,
      );
    }
    topology.update(group.subtopologies ?? []);
    positions.update(group.positions ?? []);
    members.update(group.members ?? []);
    rebalances.update(rebalancesOf(group));
  });
}
