// SPDX-License-Identifier: Apache-2.0
// The list of topics, and the page of one topic.

import { call, checked, groupBy, keyOf } from "./api.js";
import { addHistories, chart, trafficCards } from "./charts.js";
import { h, link, show } from "./dom.js";
import { atLeast, byteRate, bytes, count, plural, recordRate, sum } from "./format.js";
import { groupTable } from "./groups.js";
import { clientTable } from "./clients.js";
import { topicHistory } from "./history.js";
import { recordBrowser } from "./records.js";
import { settingsTable } from "./settings.js";
import { numbers, Table, texts } from "./table.js";
import { newTopicButton, topicButtons } from "./topic_changes.js";
import { badge, checkbox, stat, tabs } from "./widgets.js";

/** @typedef {import("./api.js").Cluster} Cluster */
/** @typedef {import("./page.js").Page} Page */
/**
 * @typedef {object} Topic
 * @property {string} name
 * @property {boolean} isInternal
 * @property {number} partitions
 * @property {number} factor
 * @property {number} underReplicated
 * @property {number} offline
 * @property {number} gaps the offline partitions and the brokers that its totals lack
 * @property {number[]} stats size of the leaders and of all replicas, offsets, bytes in, records in, bytes out, remote bytes
 */

/** @param {Cluster} cluster */
async function loadTopics(cluster) {
  const [listed, results] = await Promise.all([call("Topics"), cluster.onAll("TopicStats")]);
  /** @type {Map<string, Topic>} */
  const topics = new Map();
  for (const [name, isInternal, partitions, factor, underReplicated, offline] of listed) {
    topics.set(name, {
      name,
      isInternal,
      partitions,
      factor,
      underReplicated,
      offline,
      gaps: offline + cluster.failures.size,
      stats: Array(7).fill(0),
    });
  }
  for (const [name, ...values] of results.flatMap(({ result }) => result.topics)) {
    const topic = topics.get(name);
    if (topic) topic.stats = topic.stats.map((total, at) => total + (values[at] ?? 0));
  }
  return [...topics.values()];
}

/**
 * @param {Cluster} cluster
 * @param {string[]} topics
 */
async function loadHistories(cluster, topics) {
  const results = await cluster.onAll("TopicHistory", { topics });
  const partsOf = (/** @type {number} */ at) =>
    results.map(({ result }) => ({ history: result[at], brokers: result[topics.length] }));
  return new Map(topics.map((name, at) => [name, addHistories(partsOf(at))]));
}

/**
 * @param {Page} page
 * @param {boolean} onlyProblems
 */
export function topicsPage(page, onlyProblems) {
  /** @type {Topic[]} */
  let topics = [];
  /** @type {Map<string, import("./charts.js").History>} */
  let histories = new Map();
  const apply = () => {
    const isWanted = (/** @type {Topic} */ topic) =>
      problems.input.checked ? topic.underReplicated + topic.offline > 0 : internal.input.checked || !topic.isInternal;
    const wanted = topics.filter(isWanted);
    const partitions = plural(sum(wanted.map((topic) => topic.partitions)), "partition");
    show(
      summary,
      `${plural(wanted.length, "topic")} · ${partitions} · ${atLeast(bytes(sum(wanted.map(({ stats }) => stats[0]))), sum(wanted.map(({ gaps }) => gaps)))}`,
    );
    table.update(wanted);
    refreshCharts();
  };
  const internal = checkbox("Internal topics", apply);
  const problems = checkbox("Only with problems", apply, onlyProblems);
  /** @type {(title: string, at: number, rate: number, kind: string) => import("./table.js").Column<Topic>} */
  const rateColumn = (title, at, rate, kind) => ({
    title,
    kind: "number",
    sort: ({ stats }) => stats[at],
    cell: ({ name, stats }) => {
      const history = histories.get(name);
      const now = atLeast(byteRate(stats[at]), Number(history?.unknown[rate].at(-1) ?? false));
      return h("div", "rate", now, chart(history?.rates[rate] ?? [0, 0], history?.unknown[rate] ?? [], kind));
    },
  });
  /** @type {(title: string, at: number, format: typeof count) => import("./table.js").Column<Topic>} */
  const totalColumn = (title, at, format) => ({
    ...numbers(title, ({ stats }) => stats[at]),
    cell: ({ stats, gaps }) => atLeast(format(stats[at]), gaps),
  });
  /** @type {import("./table.js").Column<Topic>[]} */
  const columns = [
    texts(
      "Topic",
      ({ name }) => name,
      "name",
      ({ name, isInternal, offline, underReplicated }) => [
        link(name, "topics", name),
        isInternal && badge("plain", "Internal"),
        offline > 0 && badge("bad", `${count(offline)} offline`),
        underReplicated > 0 && badge("warn", `${count(underReplicated)} under-replicated`),
      ],
    ),
    numbers("Partitions", ({ partitions }) => partitions),
    numbers("Replicas", ({ factor }) => factor),
    totalColumn("Records", 2, count),
    totalColumn("Size", 0, bytes),
    numbers("Remote", ({ stats }) => stats[6] || undefined, bytes),
    numbers("Records in", ({ stats }) => stats[4], recordRate),
    rateColumn("Produced", 3, 0, "in"),
    rateColumn("Consumed", 5, 2, "out"),
  ];
  const table = new Table(columns, {
    empty: "There are no topics to show.",
    filter: ["Filter topics", ({ name }) => name],
    tools: [internal.element, problems.element],
    onChange: () => refreshCharts(),
  });
  const summary = h("span", "muted");
  page.render(
    "Topics",
    {
      actions: [summary, link("Trash", "trash"), newTopicButton(page)],
    },
    table.element,
  );
  const refreshCharts = page.poll(async (cluster) => {
    if (table.visible.length === 0) return;
    histories = await loadHistories(
      cluster,
      table.visible.map(({ name }) => name),
    );
    cluster.failures.clear(); // The other refresh reports them.
    table.draw();
  }, 60_000);
  page.poll(async (cluster) => {
    topics = await loadTopics(cluster);
    apply();
  });
}

/**
 * @typedef {Awaited<ReturnType<Cluster["partitions"]>>[number] &
 *   {size?: number, remote?: number, pending?: number, start?: number, end?: number, logEnds: Map<number, number>, adding: number[], removing: number[]}} Partition
 */

/**
 * @param {Cluster} cluster
 * @param {string} topic
 * @returns {Promise<Partition[]>}
 */
async function loadPartitions(cluster, topic) {
  checked((await call("Metadata", { topics: [{ name: topic }] })).topics[0]);
  const partitions = await cluster.partitions([topic]);
  /** @type {[partition: number, adding: number[], removing: number[]][]} */
  const moving = await call("Reassignments", { topic });
  const moves = new Map(moving.map(([partition, adding, removing]) => [partition, { adding, removing }]));
  const [ends, results] = await Promise.all([cluster.offsets(partitions, -1), cluster.onAll("Replicas", { topic })]);
  const rows = results.flatMap(({ node, result }) =>
    /** @type {number[][]} */ (result).map(([partition, size, start, end, remote, pending]) => ({
      node,
      partition,
      size,
      start,
      end,
      remote,
      pending,
    })),
  );
  const replicas = groupBy(rows, ({ partition }) => partition);
  return partitions.map((partition) => {
    const copies = replicas.get(partition.partition) ?? [];
    const led = copies.find(({ node }) => node === partition.leader);
    const logEnds = new Map(copies.map(({ node, end }) => [node, end]));
    const move = moves.get(partition.partition) ?? { adding: [], removing: [] };
    const { size, start, remote, pending } = led ?? {};
    return { ...partition, ...move, size, start, remote, pending, end: ends.get(keyOf(partition)), logEnds };
  });
}

/** @param {Partition} partition */
function retained({ start, end }) {
  return start === undefined || end === undefined ? undefined : Math.max(0, end - start);
}

/** @param {Partition} partition */
function replicaBadges({ replicas, isr, leader, logEnds, adding, removing }) {
  return replicas.map((id) => {
    if (isr.includes(id)) return badge(id === leader ? "info" : "plain", removing.includes(id) ? `${id}: leaving` : id);
    const behind = (logEnds.get(leader) ?? Number.NaN) - (logEnds.get(id) ?? Number.NaN);
    if (adding.includes(id))
      return behind >= 0
        ? badge("plain", `${id}: joining, ${count(behind)} behind`)
        : badge("warn", `${id}: joining, stalled`);
    return badge("bad", behind >= 0 ? `${id}: ${count(behind)} behind` : `${id}: out of sync`);
  });
}

function partitionTable() {
  /** @type {import("./table.js").Column<Partition>[]} */
  const columns = [
    { title: "Partition", sort: ({ partition }) => partition, cell: ({ partition }) => partition },
    {
      title: "Leader",
      kind: "nowrap",
      sort: ({ leader }) => leader,
      cell: ({ leader }) => (leader < 0 ? badge("bad", "Offline") : link(`Broker ${leader}`, "brokers", leader)),
    },
    { title: "Replicas", cell: replicaBadges },
    numbers("Log start", ({ start }) => start),
    numbers("High watermark", ({ end }) => end),
    numbers("Records", retained),
    numbers("Size", ({ size }) => size, bytes),
  ];
  return new Table(columns, { empty: "" });
}

/**
 * @param {Page} page
 * @param {string} topic
 * @param {string} tab
 * @param {string[]} place the partition and offset of a record
 */
export function topicPage(page, topic, tab = "records", ...place) {
  const actions = topicButtons(page, topic, () => refresh());
  const cards = h("div", "grid four");
  const partitions = partitionTable();
  /** @type {Record<string, () => Node>} */
  const contents = {
    records: () => recordBrowser(page, topic, place),
    partitions: () => partitions.element,
    consumers: () => groupTable(page, topic),
    clients: () => clientTable(page, topic),
    history: () => topicHistory(page, topic),
    settings: () => settingsTable(page, { resourceType: 2, resourceName: topic }),
  };
  const menu = tabs(["topics", topic], ["Records", "Partitions", "Consumers", "Clients", "History", "Settings"], tab);
  page.render(
    topic,
    { parent: ["Topics", "topics"], actions },
    cards,
    menu,
    Object.hasOwn(contents, tab) && contents[tab](),
  );
  const refresh = page.poll(
    async (cluster) => {
      const [rows, histories] = await Promise.all([loadPartitions(cluster, topic), loadHistories(cluster, [topic])]);
      const offline = rows.filter(({ end }) => end === undefined).length;
      const shape = [
        h(
          "div",
          {},
          `${atLeast(plural(sum(rows.map((row) => retained(row) ?? 0)), "record"), offline)} `,
          offline > 0 && badge("bad", `${count(offline)} offline`),
        ),
        h(
          "div",
          {},
          `${plural(rows.length, "partition")}, replication factor ${rows[0]?.replicas.length - rows[0]?.adding.length}`,
        ),
      ];
      const remote = sum(rows.map((row) => row.remote ?? 0));
      const pending = sum(rows.map((row) => row.pending ?? 0));
      show(
        cards,
        stat(
          remote + pending > 0 ? "Local size" : "Size",
          atLeast(bytes(sum(rows.map(({ size }) => size ?? 0))), offline),
          shape,
        ),
        remote + pending > 0 &&
          stat("Remote size", atLeast(bytes(remote), offline), `${bytes(pending)} wait for their upload`),
        trafficCards(histories.get(topic) ?? addHistories([])),
      );
      partitions.update(rows);
    },
    undefined,
    { parts: [cards, partitions.element] },
  );
}
