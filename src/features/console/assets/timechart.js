// SPDX-License-Identifier: Apache-2.0
// TimeChart: lines over time, drawn by Chart.js, with marks for events and the values under the pointer.

import { runsOf } from "./charts.js";
import { h, show } from "./dom.js";
import { byteRate, count, percent, timeInSeconds } from "./format.js";

/** @typedef {{time: number, kind: string, text: string, values?: string, authors?: string, seenBy?: number[]}} Mark */
/** @typedef {{label: string, color: number, values: (number | null)[], isSum?: boolean}} Line */
/**
 * @typedef {object} Frame
 * @property {number[]} times
 * @property {Mark[]} marks
 * @property {boolean[]} [unknown] In these steps a sum is only a lower bound, so a gray band is drawn instead.
 */

const { Chart } = /** @type {any} */ (globalThis);

// These can be read on the light and on the dark background.
const COLORS = ["#14a394", "#8b63e6", "#3d7ff0", "#e08a1e", "#d9569b", "#6fa832", "#28a7d6", "#a5775a"];
/** @type {Record<string, string>} */
const MARK_COLORS = { restart: "#e05252", election: "#d6981f", setting: "#5b8def", disk: "#a566d9", topic: "#3aa655" };
const GRID = "rgb(128 138 150 / 18%)";
const UNKNOWN_BAND = "rgb(128 138 150 / 22%)";
const MINUTE = 60_000;
const TICK_MINUTES = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360];
const MAX_TIP_MARKS = 4;

/** @param {{min: number, max: number, chart: {width: number}, ticks: {value: number}[]}} axis */
function placeTicks(axis) {
  const fitting = Math.max(2, axis.chart.width / 80);
  const step = MINUTE * (TICK_MINUTES.find((one) => (axis.max - axis.min) / (one * MINUTE) <= fitting) ?? 720);
  const zone = new Date(axis.max).getTimezoneOffset() * MINUTE;
  axis.ticks = [];
  for (let value = Math.ceil((axis.min - zone) / step) * step + zone; value <= axis.max; value += step)
    axis.ticks.push({ value });
}

/** @param {string} color */
function dot(color) {
  const element = h("span", "dot");
  element.style.background = color;
  return element;
}

export function markLegend() {
  const kinds = Object.entries(MARK_COLORS).map(([kind, color]) => h("span", {}, dot(color), kind));
  return h(
    "div",
    "actions muted",
    "Dashed lines:",
    kinds,
    h("span", {}, "Gray band: unknown, because a broker's part is missing"),
  );
}

export class TimeChart {
  #canvas = h("canvas", { role: "img" });
  #tip = h("div", { class: "tip", role: "tooltip", hidden: true });
  /** @type {any} */
  #chart;
  /** @type {Required<Frame>} */
  #frame = { times: [], marks: [], unknown: [] };

  /**
   * @param {string} title
   * @param {string} detail
   * @param {(value: number | undefined) => string} format
   */
  constructor(title, detail, format) {
    this.format = format;
    this.#canvas.ariaLabel = title;
    this.element = h(
      "div",
      "card timechart",
      h("h2", {}, title),
      h("div", "detail", detail),
      h("div", "plot", this.#canvas, this.#tip),
    );
  }

  /**
   * @param {Frame} frame
   * @param {Line[]} lines
   */
  update({ times, marks, unknown = [] }, lines) {
    if (!this.#canvas.isConnected) return;
    this.#chart ??= this.#create();
    this.#frame = { times, marks, unknown };
    const { data, options } = this.#chart;
    // A line that the user has switched off stays so, as long as its object does.
    data.datasets = lines.map(({ label, color, values, isSum }) => {
      // A lower bound stays in the data for the values under the pointer.
      const isDrawn = values.map((value, at) => value !== null && !(isSum && unknown[at]));
      const isHidden = (/** @type {any} */ { p0DataIndex, p1DataIndex }) =>
        !isDrawn[p0DataIndex] || !isDrawn[p1DataIndex];
      return Object.assign(data.datasets.find((/** @type {Line} */ old) => old.label === label) ?? { label }, {
        isSum,
        data: values.map((y, at) => ({ x: times[at], y })),
        borderColor: COLORS[color % COLORS.length],
        backgroundColor: COLORS[color % COLORS.length],
        segment: isSum
          ? { borderColor: (/** @type {any} */ part) => (isHidden(part) ? "transparent" : undefined) }
          : undefined,
        pointRadius: isDrawn.map((drawn, at) => (drawn && !isDrawn[at - 1] && !isDrawn[at + 1] ? 1.5 : 0)),
        pointHoverRadius: isDrawn.map((drawn) => (drawn ? 4 : 0)),
      });
    });
    Object.assign(options.scales.x, { min: times[0], max: times.at(-1) });
    const top = Math.max(4, ...lines.map(({ values }) => Math.max(...values.map(Number))));
    if (this.format === byteRate) options.scales.y.ticks.stepSize = 2 ** Math.ceil(Math.log2(top / 5));
    options.plugins.legend.display = lines.length > 1 || lines.some(({ label }) => label !== this.#canvas.ariaLabel);
    this.#chart.update();
  }

  #create() {
    for (const old of Object.values(Chart.instances)) if (!old.canvas.isConnected) old.destroy();
    Chart.defaults.color = "#7a8696";
    Chart.defaults.font.family = getComputedStyle(document.body).fontFamily;
    const grid = { color: GRID, borderColor: GRID };
    const clock = (/** @type {number} */ value) => timeInSeconds(value).slice(11, 16);
    const precision = this.format === count ? 0 : undefined;
    const options = {
      animation: false,
      maintainAspectRatio: false,
      interaction: { mode: "index", intersect: false },
      elements: { line: { borderWidth: 1.5 } },
      scales: {
        x: { type: "linear", grid, afterBuildTicks: placeTicks, ticks: { callback: clock, maxRotation: 0 } },
        y: {
          min: 0,
          max: this.format === percent ? 100 : undefined,
          grid,
          ticks: { callback: this.format, maxTicksLimit: 6, precision },
        },
      },
      plugins: {
        legend: { position: "bottom", labels: { boxWidth: 8, boxHeight: 8 } },
        tooltip: { enabled: false, external: (/** @type {any} */ { tooltip }) => this.#showTip(tooltip) },
      },
    };
    const marks = { id: "marks", beforeDatasetsDraw: (/** @type {any} */ chart) => this.#drawBackground(chart) };
    return new Chart(this.#canvas, { type: "line", data: { datasets: [] }, options, plugins: [marks] });
  }

  /** @param {any} chart */
  #drawBackground({ ctx, chartArea, scales }) {
    const { times, marks, unknown } = this.#frame;
    ctx.save();
    ctx.fillStyle = UNKNOWN_BAND;
    for (const [first, last] of runsOf(unknown, true)) {
      const left = scales.x.getPixelForValue(times[first - 1] ?? times[first]);
      const right = scales.x.getPixelForValue(times[last + 1] ?? times[last]);
      ctx.fillRect(left, chartArea.top, right - left, chartArea.bottom - chartArea.top);
    }
    for (const { time, kind } of marks) {
      const x = Math.round(Math.min(scales.x.getPixelForValue(time), chartArea.right));
      if (x < chartArea.left) continue;
      ctx.fillStyle = MARK_COLORS[kind];
      ctx.fillRect(x - 2, chartArea.top, 5, 5);
      for (let y = chartArea.top; y < chartArea.bottom - 2; y += 6) ctx.fillRect(x, y, 1, 2);
    }
    ctx.restore();
  }

  /** @param {{opacity: number, caretX: number, dataPoints?: any[]}} tooltip */
  #showTip({ opacity, caretX, dataPoints = [] }) {
    this.#tip.hidden = opacity === 0 || dataPoints.length === 0;
    if (this.#tip.hidden) return;
    const { x: time } = dataPoints[0].parsed;
    const reach = Math.max(10_000, this.#chart.scales.x.getValueForPixel(caretX + 5) - time);
    const near = this.#frame.marks.filter((mark) => Math.abs(mark.time - time) <= reach);
    show(
      this.#tip,
      h("div", "muted", timeInSeconds(time)),
      dataPoints.map(({ dataset, dataIndex, parsed }) => {
        const prefix = dataset.isSum && this.#frame.unknown[dataIndex] ? "unknown, at least " : "";
        const value = h("span", "strong", this.format(parsed.y));
        return h("div", {}, dot(dataset.borderColor), `${dataset.label}: ${prefix}`, value);
      }),
      near.slice(0, MAX_TIP_MARKS).map(({ kind, text }) => h("div", "muted", dot(MARK_COLORS[kind]), text)),
      near.length > MAX_TIP_MARKS && h("div", "muted", `and ${near.length - MAX_TIP_MARKS} more`),
    );
    const isLeft = caretX > this.#chart.width / 2;
    this.#tip.style.left = `${Math.max(0, isLeft ? caretX - this.#tip.offsetWidth - 12 : Math.min(caretX + 12, this.#chart.width - this.#tip.offsetWidth))}px`;
  }
}
