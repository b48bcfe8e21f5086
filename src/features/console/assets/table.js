// SPDX-License-Identifier: Apache-2.0
// Table: a list that can be filtered, sorted and paged. Only one page of rows is in the document, however long the list.
// Where the columns do not fit side by side, each row becomes a block of labeled values, so that none is hidden.

import { h, show } from "./dom.js";
import { count } from "./format.js";
import { button } from "./widgets.js";

/**
 * @template Row
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => import("./dom.js").Children} cell
 * @property {(row: Row) => number | string | undefined} [sort]
 * @property {string} [kind] classes: `number` aligns right, `name` may wrap anywhere
 */

const collator = new Intl.Collator("en", { numeric: true });

/** @template Row */
export class Table {
  /** @type {Row[] | undefined} */
  #rows;
  /** @type {Row[]} */
  visible = [];
  #page = 0;
  /** @type {Column<Row> | undefined} */
  #sorted;
  #isDescending = false;
  #head = h("tr");
  #body = h("tbody");
  #scroll = h("div", "scroll", h("table", {}, h("thead", {}, this.#head), this.#body));
  #width = 0;
  #empty = h("div", "empty loading", "Loading…");
  #range = h("span");
  #previous = button("Previous", () => this.#change(this.#page - 1));
  #next = button("Next", () => this.#change(this.#page + 1));
  #footer = h("footer", { hidden: true }, this.#range, this.#previous, this.#next);
  #filter = h("input", { type: "search", input: () => this.#change(0) });

  /**
   * @param {Column<Row>[]} columns
   * @param {object} options
   * @param {string} options.empty what to say without rows
   * @param {[label: string, text: (row: Row) => string, initial?: string]} [options.filter]
   * @param {import("./dom.js").Children} [options.tools]
   * @param {boolean} [options.keepsOrder] otherwise it starts sorted by the first column
   * @param {() => void} [options.onChange] the user has made other rows visible
   */
  constructor(columns, options) {
    this.columns = columns;
    this.options = options;
    this.#sorted = options.keepsOrder ? undefined : columns[0];
    this.#filter.placeholder = this.#filter.ariaLabel = options.filter?.[0] ?? "";
    this.#filter.value = options.filter?.[2] ?? "";
    const tools = options.filter && h("div", "toolbar", this.#filter, options.tools);
    this.element = h("div", "card table", tools, this.#scroll, this.#empty, this.#footer);
    this.#drawHead();
    new ResizeObserver(() => requestAnimationFrame(() => this.#fit())).observe(this.element);
  }

  /** @param {Row[]} rows */
  update(rows) {
    this.#rows = [...rows];
    this.#sort();
    this.draw();
  }

  /** Shows the current page again, after its rows have changed in place. */
  draw() {
    if (!this.#rows) return;
    const pageSize = 50;
    const words = this.#filter.value.trim().toLowerCase();
    const text = this.options.filter?.[1];
    const rows = words && text ? this.#rows.filter((row) => text(row).toLowerCase().includes(words)) : this.#rows;
    this.#page = Math.max(0, Math.min(this.#page, Math.ceil(rows.length / pageSize) - 1));
    const first = this.#page * pageSize;
    this.visible = rows.slice(first, first + pageSize);
    const cells = (/** @type {Row} */ row) =>
      this.columns.map(({ title, kind, cell }) => h("td", { class: kind, "data-label": title }, cell(row)));
    show(
      this.#body,
      this.visible.map((row) => h("tr", {}, cells(row))),
    );
    this.#empty.className = "empty";
    show(this.#empty, rows.length === 0 && (this.#rows.length ? "Nothing matches the filter." : this.options.empty));
    show(this.#range, `${count(first + 1)}–${count(first + this.visible.length)} of ${count(rows.length)}`);
    this.#footer.hidden = rows.length <= pageSize;
    this.#previous.disabled = first === 0;
    this.#next.disabled = first + pageSize >= rows.length;
    this.#fit();
  }

  /** Only another width ends the stacking, so that changing values do not make the layout jump. */
  #fit() {
    const { classList, clientWidth } = this.#scroll;
    if (clientWidth !== this.#width) classList.remove("stacked");
    this.#width = clientWidth;
    if (this.#scroll.scrollWidth > clientWidth) classList.add("stacked");
  }

  /** @param {number} page */
  #change(page) {
    this.#page = page;
    this.draw();
    this.options.onChange?.();
  }

  #sort() {
    const key = this.#sorted?.sort;
    if (!key) return;
    const direction = this.#isDescending ? -1 : 1;
    this.#rows?.sort((a, b) => {
      const [x, y] = [key(a) ?? -1, key(b) ?? -1];
      return direction * (typeof x === "string" ? collator.compare(x, String(y)) : x - Number(y));
    });
  }

  #drawHead() {
    const cells = this.columns.map((column) => {
      const sortBy = () => {
        this.#isDescending = column === this.#sorted ? !this.#isDescending : Boolean(column.kind?.includes("number"));
        this.#sorted = column;
        this.#sort();
        this.#drawHead();
        this.#change(0);
      };
      const order = column.sort && column === this.#sorted && (this.#isDescending ? "descending" : "ascending");
      const label = column.sort ? button(column.title, sortBy) : column.title;
      return h("th", { scope: "col", class: column.kind, "aria-sort": order }, label);
    });
    show(this.#head, cells);
  }
}

/**
 * A sortable column of numbers.
 * @template Row
 * @param {string} title
 * @param {(row: Row) => number | undefined} value
 * @param {(value: number | undefined) => string} format
 * @returns {Column<Row>}
 */
export function numbers(title, value, format = count) {
  return { title, sort: value, cell: (row) => format(value(row)), kind: "number" };
}

/**
 * A sortable column of text.
 * @template Row
 * @param {string} title
 * @param {(row: Row) => string} value
 * @param {string} kind
 * @param {Column<Row>["cell"]} cell
 * @returns {Column<Row>}
 */
export function texts(title, value, kind = "", cell = value) {
  return { title, sort: value, cell, kind };
}

/**
 * The lines of a cell. Those after the first `shown` are counted, and open on request.
 * @param {Node[]} lines
 * @param {number} shown
 */
export function folded(lines, shown) {
  if (lines.length <= shown + 1) return lines;
  const summary = h("summary", { "data-key": "rest" }, `and ${count(lines.length - shown)} more`);
  return [...lines.slice(0, shown), h("details", {}, summary, lines.slice(shown))];
}
