// SPDX-License-Identifier: Apache-2.0
// The frame of the console: login, navigation and routes.

import { aclsPage } from "./acls.js";
import { loadSession, logIn, logOut, onOtherLogin } from "./api.js";
import { closeChanges, outcomes } from "./change.js";
import { clientsPage } from "./clients.js";
import { historyPage } from "./history.js";
import { trashPage } from "./trash.js";
import { usersPage } from "./users.js";
import { h, route } from "./dom.js";
import { keepFocus } from "./focus.js";
import { groupPage, groupsPage } from "./groups.js";
import { mirrorPage, mirrorsPage } from "./mirrors.js";
import { brokerPage, overviewPage } from "./overview.js";
import { Page } from "./page.js";
import { subjectPage, subjectsPage } from "./schemas.js";
import { settingsPage } from "./settings.js";
import { topicPage, topicsPage } from "./topics.js";
import { transactionsPage } from "./transactions.js";
import { button, field, form, icon, notice } from "./widgets.js";

/** @typedef {import("./api.js").Session} Session */

const THEME = "ottla.theme";
const SECTIONS = /** @type {const} */ ([
  ["overview", "Overview"],
  ["history", "History"],
  ["clients", "Clients"],
  ["topics", "Topics"],
  ["schemas", "Schemas"],
  ["groups", "Groups"],
  ["transactions", "Transactions"],
  ["mirrors", "Mirrors"],
  ["settings", "Settings"],
  ["users", "Users"],
  ["acls", "ACLs"],
]);

/** @type {Record<string, [section: string, open: (page: Page, ...parts: string[]) => unknown]>} */
const ROUTES = {
  overview: ["overview", overviewPage],
  history: ["history", historyPage],
  clients: ["clients", clientsPage],
  trash: ["topics", trashPage],
  users: ["users", usersPage],
  brokers: ["overview", brokerPage],
  topics: ["topics", (page, topic, ...rest) => (topic ? topicPage(page, topic, ...rest) : topicsPage(page, false))],
  "problem-topics": ["topics", (page) => topicsPage(page, true)],
  schemas: [
    "schemas",
    (page, subject, ...rest) => (subject ? subjectPage(page, subject, ...rest) : subjectsPage(page)),
  ],
  groups: ["groups", (page, id) => (id === undefined ? groupsPage(page) : groupPage(page, id))],
  transactions: ["transactions", transactionsPage],
  mirrors: ["mirrors", (page, name) => (name ? mirrorPage(page, name) : mirrorsPage(page))],
  settings: ["settings", settingsPage],
  acls: ["acls", aclsPage],
};

/** @type {Session | undefined} */
let session;
/** @type {Page | undefined} */
let page;

function brand() {
  return h("a", { class: "brand", href: route("overview") }, h("img", { src: "assets/logo.svg", alt: "" }), "Ottla");
}

function switchTheme() {
  const { dataset } = document.documentElement;
  const isDark = dataset.theme ? dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  dataset.theme = isDark ? "light" : "dark";
  localStorage.setItem(THEME, dataset.theme);
}

/**
 * @param {Session} current
 * @param {string} section
 */
function sidebar({ user, version, mayWrite }, section) {
  const links = SECTIONS.map(([name, label]) =>
    h("a", { href: route(name), "aria-current": name === section && "page" }, icon(name), label),
  );
  const account = h(
    "div",
    "account",
    h(
      "div",
      "who",
      user && h("div", "strong", user),
      h("div", "muted", `${version} · ${mayWrite ? "writable" : "read-only"}`),
    ),
    localStorage.getItem("ottla.session") && user && button("Log out", () => logOut().finally(startAnew)),
    h("button", { type: "button", "aria-label": "Switch between light and dark", click: switchTheme }, icon("theme")),
  );
  return h("aside", {}, brand(), h("nav", { "aria-label": "Sections" }, links), account);
}

function routeParts() {
  try {
    return location.hash.slice(2).split("?")[0].split("/").map(decodeURIComponent);
  } catch {
    return [];
  }
}

function navigate() {
  if (page) page.isOpen = false;
  if (!session || session.needsLogin) return;
  closeChanges();
  const [name, ...parts] = routeParts();
  const [section, open] = Object.hasOwn(ROUTES, name) ? ROUTES[name] : ROUTES.overview;
  page = new Page(session);
  document.body.replaceChildren(sidebar(session, section), h("main", {}, outcomes, page.element));
  document.querySelector("aside [aria-current]")?.scrollIntoView({ block: "nearest", inline: "center" });
  scrollTo(0, 0);
  open(page, ...parts);
}

/** @param {import("./dom.js").Children[]} content */
function showAlone(...content) {
  document.title = "Ottla";
  document.body.replaceChildren(h("main", "alone", h("div", "card stack", brand(), outcomes, ...content)));
  document.querySelector("input")?.focus();
}

/** @param {Session} methods */
function showLogin({ passwordLogin, tokenLogin, certificateUser }) {
  const user = h("input", { required: true, autocomplete: "username", autocapitalize: "none" });
  const password = h("input", { required: true, type: "password", autocomplete: "current-password" });
  const token = h("input", { required: true, type: "password", autocomplete: "off" });
  const noMethod =
    "No listener has PLAIN, SCRAM or OAUTHBEARER. Set ottla.https.listener, and use a client certificate there.";
  showAlone(
    h("h1", {}, "Log in"),
    h("p", "muted", "Use the credentials of a Kafka user. Its ACLs decide what you see."),
    !isSecureContext &&
      notice("warn", "This connection is not encrypted", "Set ottla.https.listener to protect passwords."),
    passwordLogin &&
      form([field("User", user), field("Password", password)], "Log in", () =>
        logIn({ user: user.value, password: password.value }).then(startAnew),
      ),
    tokenLogin &&
      form(field("OAuth access token", token), "Log in with the token", () =>
        logIn({ token: token.value.trim() }).then(startAnew),
      ),
    certificateUser && button(`Continue as ${certificateUser}`, () => logOut().finally(startAnew)),
    !passwordLogin && !tokenLogin && !certificateUser && notice("info", "A client certificate is required", noMethod),
  );
}

/** The outcomes of one user's changes are not for the next one. */
function startAnew() {
  outcomes.replaceChildren();
  return start();
}

/** @param {string} reason why the user of this tab is gone */
function restart(reason) {
  closeChanges(reason);
  start();
}

async function start() {
  session = undefined;
  navigate();
  try {
    session = await loadSession();
  } catch (error) {
    return showAlone(
      notice("bad", "Cannot load the console", /** @type {Error} */ (error).message),
      button("Try again", start),
    );
  }
  if (session.needsLogin) showLogin(session);
  else navigate();
}

keepFocus();
document.documentElement.dataset.theme = localStorage.getItem(THEME) ?? "";
addEventListener("hashchange", navigate);
addEventListener("session-ended", () => session && !session.needsLogin && restart("Your session has ended."));
onOtherLogin(() => restart("Another tab has logged in or out."));
start();
