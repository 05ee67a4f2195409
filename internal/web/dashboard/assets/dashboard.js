// The dashboard's script: it swaps in what changed, lets times tick, and helps the
// keyboard. Everything it shows was rendered, and escaped, by the server.
"use strict";
(() => {
  const root = document.documentElement;
  const $ = (selector, from = document) => from.querySelector(selector);
  const $$ = (selector, from = document) => [...from.querySelectorAll(selector)];

  // --- light and dark: set before anything is painted ---------------------------
  const themes = ["auto", "light", "dark"];
  const theme = () => { try { return localStorage.getItem("hquorum-theme") || "auto"; } catch { return "auto"; } };
  function wear(name) {
    if (name === "auto") delete root.dataset.theme; else root.dataset.theme = name;
    const button = $("#theme .words");
    if (button) button.textContent = { auto: "Theme: system", light: "Theme: light", dark: "Theme: dark" }[name];
  }
  function nextTheme() {
    const next = themes[(themes.indexOf(theme()) + 1) % themes.length];
    try { localStorage.setItem("hquorum-theme", next); } catch { /* not kept then */ }
    wear(next);
  }
  wear(theme());

  // --- times ----------------------------------------------------------------------
  let skew = 0; // the server's clock minus this one's, in ms
  const past = () => "past" in document.body.dataset; // the clock stands still
  const now = () => past() ? Number(document.body.dataset.now) : Date.now() + skew;
  // The page is in English, and the times that it shows must be ones that it accepts: not 14.56.39, nor ١٤:٥٦:٣٩.
  const locale = navigator.language.startsWith("en") ? undefined : "en-GB";
  const clockOf = new Intl.DateTimeFormat(locale, { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });
  const dayOf = new Intl.DateTimeFormat(locale, { year: "numeric", month: "short", day: "numeric" });
  const momentOf = new Intl.DateTimeFormat(locale, { year: "numeric", month: "short", day: "numeric", hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23", timeZoneName: "short" });
  const hourOf = new Intl.DateTimeFormat(locale, { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
  const monthDayOf = new Intl.DateTimeFormat(locale, { month: "short", day: "numeric" });
  const two = n => String(n).padStart(2, "0");
  // A moment as people type it, in their zone. An hour that comes twice, as the clocks go back, needs its offset.
  function typed(ms) {
    const d = new Date(ms), east = -d.getTimezoneOffset();
    const clock = [d.getHours(), d.getMinutes(), d.getSeconds()].map(two).join(":");
    const twice = [-60, -30, 30, 60].some(minutes => clockOf.format(ms + minutes * 60000) === clockOf.format(ms));
    const offset = (east < 0 ? " -" : " +") + two(Math.floor(Math.abs(east) / 60)) + ":" + two(Math.abs(east) % 60);
    return [d.getFullYear(), two(d.getMonth() + 1), two(d.getDate())].join("-") + " " + clock + (twice ? offset : "");
  }
  function span(ms) {
    const s = Math.max(0, Math.floor(ms / 1000)), m = Math.floor(s / 60), h = Math.floor(m / 60), d = Math.floor(h / 24);
    if (s < 60) return s + " s";
    if (m < 60) return m + " min";
    if (h < 24) return h + " h " + (m % 60) + " min";
    return d + (d === 1 ? " day " : " days ") + (h % 24) + " h";
  }
  function clock(ms) {
    const s = Math.max(0, Math.floor(ms / 1000)), d = Math.floor(s / 86400);
    return (d ? d + " d " : "") + two(Math.floor(s / 3600) % 24) + ":" + two(Math.floor(s / 60) % 60) + ":" + two(s % 60);
  }
  // A time of day, with its date unless that is today's.
  function timeOfDay(at, today) {
    const date = new Date(at), sameDay = date.toDateString() === new Date(today).toDateString();
    return (sameDay ? "" : dayOf.format(date) + " ") + clockOf.format(date);
  }
  // Without the quorum or the page's server, nobody knows who is still active. So durations stand still.
  function reference(el) {
    if (el.closest("#state") || el.dataset.as === "ago") return now();
    const since = $("#state time");
    return since ? Date.parse(since.dateTime) : offline() ? heard + skew : now();
  }
  function tellTime(el) {
    const at = Date.parse(el.dateTime), t = reference(el);
    let words;
    switch (el.dataset.as) {
      case "ago": words = t - at < 1000 ? "just now" : span(t - at) + " ago"; break;
      case "for": words = span(t - at); break;
      case "clock": words = clock(t - at); break;
      case "minute": words = hourOf.format(at); break;
      case "moment": words = momentOf.format(at); break;
      default: words = timeOfDay(at, t);
    }
    if (!el.title) el.title = new Date(at).toLocaleString(locale) + " (" + el.dateTime + ")";
    if (el.textContent !== words) el.textContent = words;
  }
  const tellTimes = from => $$("time[data-as]", from).forEach(tellTime);

  // --- bars: how long until sessions end if they stay silent -----------------------
  const figures = new Map(); // by card: { hash, left, total, at }
  function drawBars() {
    for (const [id, f] of figures) {
      const card = document.getElementById(id);
      if (!card) continue;
      if (card.dataset.hash !== f.hash) f.left = []; // they were for other rows
      const passed = gone() || lostSince !== null ? 0 : now() - f.at;
      const rows = id === "grid" ? $$("[data-n]", card).concat($$("#servers [data-n]")) : $$("[data-n]", card);
      for (const el of rows) drawBar(el, f, passed);
    }
    const focused = document.activeElement?.closest?.("[data-grid] .tile");
    if (focused) readOut(focused);
  }
  function drawBar(el, f, passed) {
    const n = Number(el.dataset.n), known = f.left[n] >= 0, total = f.total.length === 1 ? f.total[0] : f.total[n];
    // A quorum that looks once a tick ends a session up to a tick later than it promised.
    const left = known ? Math.min(total || Infinity, Math.max(0, f.left[n] - passed)) : 0;
    el.classList.toggle("measured", known);
    el.classList.toggle("late", known && total > 0 && left < total / 3);
    const words = $(".left-words", el);
    if (words) { words.textContent = known ? span(total - left) + " ago" : "unknown"; words.classList.toggle("dim", !known); }
    if (!known) { delete el.dataset.left; return; }
    $(".bar i", el)?.style.setProperty("--left", String(total > 0 ? Math.min(1, left / total) : 0));
    el.dataset.left = span(total - left) + " ago";
  }
  function readOut(tile) {
    const out = tile.closest(".card").querySelector(".readout");
    if (!out) return;
    if (!out.classList.contains("reading")) out.dataset.legend = out.textContent;
    out.classList.add("reading");
    out.textContent = $(".sr", tile).textContent + (tile.dataset.left ? ", last heartbeat " + tile.dataset.left : "");
  }
  function legend(tile) {
    const out = tile.closest(".card").querySelector(".readout");
    if (!out?.classList.contains("reading")) return;
    out.classList.remove("reading");
    out.textContent = out.dataset.legend;
  }
  const gone = () => !!$("#state .banner.gone");

  // --- swapping what changed ---------------------------------------------------------
  // While the reader drags, the chart and everything above it stay as they are, so that nothing moves away.
  function held(card) {
    const chart = (drawing || sliding) && $("#chart");
    return chart && card.id !== "nav" && !(card.compareDocumentPosition(chart) & Node.DOCUMENT_POSITION_PRECEDING);
  }
  let sliding = false;
  function swap(id, hash, html, keepTyped) {
    const card = document.getElementById(id);
    if (!card || card.dataset.hash === hash || held(card)) return;
    if (card.dataset.hash + "-" === hash) return; // the placeholder of a deferred card that is here already
    patchCard(card, html);
    card.dataset.hash = hash;
    for (const field of $$("input:not([type=hidden]), select", card)) {
      if (!keepTyped || field.type === "range" && field !== document.activeElement) reset(field);
    }
    prepare(card);
  }
  function reset(field) {
    if (field.options) for (const option of field.options) option.selected = option.defaultSelected;
    else field.value = field.defaultValue;
  }
  const outer = new Set(["nav", "state", "headline", "other-dashboards"]);
  // Makes these the page's cards. Those that it has already stay where they are.
  function rebuild(cards, keepTyped) {
    const wanted = cards.filter(c => !outer.has(c.id)), all = $("#cards");
    for (const card of [...all.children]) if (!wanted.some(c => c.id === card.id)) card.remove();
    wanted.forEach(({ id }, i) => {
      const card = $("#" + id, all) ?? Object.assign(document.createElement("section"), { id, className: "card c-" + id });
      card.dataset.hash ??= "";
      if (all.children[i] !== card) all.insertBefore(card, all.children[i] ?? null);
    });
    for (const c of cards) swap(c.id, c.hash, c.html, keepTyped);
  }
  function prepare(from) {
    tellTimes(from);
    $$("[data-chart]", from).forEach(drawAxis);
    $$("[data-chart]", from).forEach(showSelection);
    for (const zone of $$("[data-zone]", from)) zone.value = momentOf.resolvedOptions().timeZone; // as times are shown
    $$("[data-moment]", from).forEach(tellMoment);
    $$("input[name=at], input[name=since]", from).filter(e => e.type !== "hidden").forEach(inZone);
    for (const grid of $$("[data-grid]", from)) rove($$(".tile", grid));
    root.classList.toggle("gone-now", gone());
  }

  // --- the stream ----------------------------------------------------------------------
  // The server sends something at least every 10 s. All times are in ms.
  const silenceLimit = 15000, reconnectAfter = 30000, hiddenInterval = 30000;
  const grace = 1500; // a shorter break is not shown
  const updateLimit = 5000; // nor is a shorter wait for an outdated card
  let source = null, retry = 0, heard = Date.now(), waitingSince = 0, lostSince = null, outdatedSince = null;
  const offline = () => lostSince !== null && Date.now() - lostSince >= grace;
  const have = () => $$("[data-hash]").map(e => e.id + "." + e.dataset.hash).join("~");
  function status(state, words) {
    const el = $("#live");
    el.dataset.state = state;
    if ($(".words", el).textContent !== words) $(".words", el).textContent = words;
  }
  function connect() {
    disconnect();
    if (past()) { status("past", "the past"); return; } // nothing changes there
    const address = new URL(document.body.dataset.live, document.baseURI);
    address.searchParams.set("have", have());
    waitingSince = Date.now();
    source = new EventSource(address);
    source.onmessage = e => {
      found();
      apply(JSON.parse(e.data));
      tell();
      if (document.hidden) rest();
    };
    source.onerror = () => {
      lost();
      if (source && source.readyState === EventSource.CLOSED) connectIn(2000);
    };
  }
  function disconnect() { clearTimeout(retry); if (source) { source.close(); source = null; } }
  function connectIn(ms) { disconnect(); retry = setTimeout(connect, ms); }
  // Browsers allow only a few streams. So a hidden page keeps none, and connects now and then for its title.
  const rest = () => connectIn(hiddenInterval);
  function lost() {
    status("lost", "not connected, retrying");
    lostSince ??= Date.now();
  }
  function found() {
    heard = waitingSince = Date.now();
    lostSince = null;
    tellOffline();
  }
  // The worst is told beside the menu, and in the title for who looks at another page.
  let title = "";
  function tell() {
    const away = gone(), critical = $("#nav .badge.critical")?.textContent.trim();
    const why = $("#state .banner.gone")?.dataset.status ?? "quorum unreachable";
    if (away) status("gone", why);
    else if (outdatedSince !== null && Date.now() - outdatedSince > updateLimit) status("lost", "out of date, updating");
    else status("live", "live");
    const worst = away ? why : critical;
    document.title = worst ? "(" + worst + ") " + title : title;
  }
  // A page that has lost its server shows that in place of its verdict.
  function tellOffline() {
    const is = offline();
    $("#offline").hidden = !is;
    root.classList.toggle("offline", is);
    if (!is) return;
    const since = timeOfDay(heard + skew, now());
    $("#offline-since").textContent = since;
    $("#offline-for").textContent = span(Date.now() - heard);
    document.title = "(no contact since " + since + ") " + title;
  }
  function apply(update) {
    skew = update.now - Date.now();
    if (update.whole) rebuild(update.cards, true);
    else for (const c of update.cards || []) swap(c.id, c.hash, c.html, true);
    if (update.figures?.length === 0) for (const f of figures.values()) f.left = [];
    for (const f of update.figures || []) figures.set(f.card, { hash: f.hash, left: f.left, total: f.total, at: now() });
    if (update.figures || update.cards) drawBars();
    outdatedSince = update.outdated ? outdatedSince ?? Date.now() : null;
    refresh();
  }
  // A server that hangs, or a connection that dies, raises no error.
  function watch() {
    const silence = source ? Date.now() - waitingSince : 0;
    if (silence > silenceLimit) lost();
    if (silence > reconnectAfter) connect();
    if (outdatedSince !== null && lostSince === null) { tell(); refresh(); }
    tellOffline();
  }

  // --- going on within a page without loading it anew -------------------------------------
  let asked = 0, place = location.pathname + location.search; // of what is shown
  // Returns the page at an address, or null if the dashboard does not answer.
  async function load(address) {
    try {
      const answer = await fetch(address, { headers: { Accept: "text/html" }, signal: AbortSignal.timeout(loadLimit) });
      const next = new DOMParser().parseFromString(await answer.text(), "text/html");
      if ($("#cards", next)) return { next, ok: answer.ok };
      return answer.status > 500 ? null : { next, ok: false }; // a proxy has answered, maybe with its login page
    } catch { return null; }
  }
  const loadLimit = 150000; // the server gives up on the past before that
  const cardsOf = from => $$("[data-hash]", from).map(c => ({ id: c.id, hash: c.dataset.hash, html: c.innerHTML }));
  // Shows some cards of a loaded page, and follows that page's stream.
  function adopt(next, cards, keepTyped) {
    disconnect();
    found();
    outdatedSince = null;
    for (const name of ["live", "now", "past"]) {
      if (name in next.body.dataset) document.body.dataset[name] = next.body.dataset[name]; else delete document.body.dataset[name];
    }
    document.title = title = next.title;
    $("#cards").className = $("#cards", next).className;
    if (past()) figures.clear();
    rebuild(cards, keepTyped);
    connect();
  }
  // What is refused is asked for as a page of its own, which says why, unless it is only tried.
  async function go(address, push, keepTyped = !push, tried = false) {
    const mine = ++asked, loaded = await load(address);
    if (mine !== asked) return; // another was asked for since
    if (!loaded) {
      lost();
      setTimeout(() => { if (mine === asked) go(address, push, keepTyped, tried); }, 2000);
      return;
    }
    const { next, ok } = loaded, cards = cardsOf(next);
    if (tried && !(ok && cards.every(c => document.getElementById(c.id)))) return;
    if (!ok) { location.href = address; return; }
    if (push) history.pushState(null, "", address); else history.replaceState(null, "", address);
    place = location.pathname + location.search;
    $(".brand").href = $(".brand", next).getAttribute("href");
    const moment = $(".moment input[name=at]");
    if (moment) {
      moment.value = $(".moment input[name=at]", next).value;
      inZone(moment);
      $("#place").replaceWith($("#place", next));
    }
    if (push && refreshAt !== Infinity) refreshAt = 0; // the pause was for the page before
    adopt(next, cards, keepTyped);
  }
  // Fetches the cards that the stream has called outdated. The longer that takes, the longer the pause after it.
  let refreshAt = 0;
  async function refresh() {
    if (outdatedSince === null || document.hidden || Date.now() < refreshAt) return;
    const began = Date.now(), shown = place;
    refreshAt = Infinity;
    const address = new URL(location.href);
    address.searchParams.set("complete", "1");
    const next = (await load(address))?.next;
    refreshAt = Date.now() + Math.max(1000, 2 * (Date.now() - began));
    if (shown !== place || !next || !$("#cards", next) || $("#no-moment", next)) return;
    adopt(next, cardsOf(next).filter(c => !outer.has(c.id)), true);
  }

  // --- the chart: what is under the pointer, moments of the past, and spans ------------------
  const secondOf = t => new Date(t * 1000).toISOString().replace(".000Z", "Z"); // as the server writes it
  const plots = from => $("[data-chart]", from);
  const range = chart => ({ from: Number(chart.dataset.from), to: Number(chart.dataset.to) });
  const isNow = (chart, t) => "latest" in chart.dataset && t >= Math.min(range(chart).to - 1, Math.max(range(chart).to - 60, (Date.now() + skew) / 1000 - 1)); // it ends within a minute
  const shareOf = (chart, t) => { const { from, to } = range(chart); return Math.min(1, Math.max(0, (t - from) / (to - from))); };
  function timeAt(chart, e) {
    const { left, width } = $("svg", chart).getBoundingClientRect(), { from, to } = range(chart);
    return Math.round(from + Math.min(1, Math.max(0, (e.clientX - left) / width)) * (to - from));
  }
  // What was at a time: how many of each, who was master, and what happened about then.
  function read(chart, t) {
    const { from, to } = range(chart), words = [], within = r => t >= r.dataset.from && t < r.dataset.until;
    const gap = $$(".terms .gap", chart).find(within);
    if (gap) return gap.textContent.trim();
    for (const lane of $$("[data-points]", chart)) {
      const last = lane.dataset.points.split(" ").filter(p => p && Number(p.split(":")[0]) <= t - from).at(-1);
      if (last) words.push(lane.dataset.lane.toLowerCase() + ": " + last.split(":")[1]);
    }
    const master = $$(".term", chart).find(within);
    words.push(master ? "master " + master.textContent.trim() : "no master");
    const about = $$(".marks circle", chart).filter(m => Math.abs(m.dataset.at - t) <= (to - from) / 150);
    const problems = $$(".problems rect", chart).filter(within).slice(0, 3).map(p => p.textContent.trim().replace(/\.$/, ""));
    return [words.join(", "), ...problems].join(". ") + about.map(m => ". At " + clockOf.format(m.dataset.at * 1000) + ": " + m.textContent.trim()).join("");
  }
  function drawAxis(chart) {
    const { from, to } = range(chart), axis = $(".axis", chart), minute = 60, hour = 3600, day = 24 * hour;
    const room = Math.max(2, Math.floor(axis.getBoundingClientRect().width / 64));
    const step = [2, 5, 15, minute, 2 * minute, 5 * minute, 15 * minute, hour, 3 * hour, 6 * hour, 12 * hour, day, 2 * day].find(s => (to - from) / s <= room) || 7 * day;
    const at = new Date(from * 1000), ticks = [];
    if (step < minute) at.setSeconds(0, 0); else at.setHours(0, 0, 0, 0);
    // Long steps go by the wall clock, so that they still meet midnight after a change of daylight saving time.
    const advance = () => step <= hour ? at.setTime(at.getTime() + step * 1000) : at.setHours(at.getHours() + step / hour);
    for (; shareOf(chart, at / 1000) < 0.97; advance()) {
      if (shareOf(chart, at / 1000) < 0.03) continue;
      const tick = document.createElementNS("http://www.w3.org/2000/svg", "text");
      tick.setAttribute("x", shareOf(chart, at / 1000) * 100 + "%");
      tick.setAttribute("y", "12");
      tick.textContent = step < minute ? clockOf.format(at) : at.getHours() + at.getMinutes() === 0 ? monthDayOf.format(at) : hourOf.format(at);
      ticks.push(tick);
    }
    axis.replaceChildren(...ticks);
  }
  // The server writes moments in UTC.
  function inZone(input) { if (/^\d{4}-.*Z$/.test(input.value)) input.value = typed(Date.parse(input.value)); }
  function tellMoment(slider) {
    const chart = plots(slider.closest(".card")), t = Number(slider.value);
    const words = isNow(chart, t) ? "now" : momentOf.format(t * 1000);
    slider.nextElementSibling.textContent = words;
    slider.setAttribute("aria-valuetext", words === "now" ? words : words + ": " + read(chart, t));
    for (const line of $$(".here", chart)) for (const x of ["x1", "x2"]) line.setAttribute(x, shareOf(chart, t) * 1000);
  }
  function addressOf(chart, t) { // of this page at a time
    const address = new URL(location.href);
    const known = Math.max(t, Number(chart.dataset.oldest || 0) + 1); // the history has nothing before that
    if (isNow(chart, t)) address.searchParams.delete("at"); else address.searchParams.set("at", secondOf(known));
    return address.href;
  }
  let following = 0;
  // The page follows the slider while it is dragged, as soon as that rests for a moment.
  function slide(slider, done) {
    clearTimeout(following);
    const address = addressOf(plots(slider.closest(".card")), Number(slider.value));
    if (done) go(address, !past());
    else following = setTimeout(() => go(address, !past(), true, true), 300);
  }
  function tellUnder(chart, words) {
    const out = $("[data-under]", chart.closest(".card"));
    out.dataset.legend ||= out.textContent;
    out.textContent = words || out.dataset.legend;
  }
  let drawing = null; // where a span begins
  function lay(el, chart, from, to) {
    el.hidden = false; // the lanes are as wide as the chart
    el.style.left = shareOf(chart, from) * 100 + "%";
    el.style.width = to === undefined ? "" : (shareOf(chart, to) - shareOf(chart, from)) * 100 + "%";
  }
  function pointAt(chart, e) {
    const t = timeAt(chart, e);
    lay($(".pointer", chart), chart, t);
    if (!drawing) { tellUnder(chart, momentOf.format(t * 1000) + ": " + read(chart, t)); return; }
    if (!drawing.span && Math.abs(e.clientX - drawing.x) < 8) return;
    drawing.span = [Math.min(drawing.t, t), Math.max(drawing.t, t)];
    lay($(".span", chart), chart, ...drawing.span);
    tellUnder(chart, drawing.span.map(s => momentOf.format(s * 1000)).join(" – "));
  }
  function pointUp(chart, e) {
    const drawn = drawing;
    drawing = null;
    if (!drawn) return;
    const remembers = "remembers" in chart.dataset;
    if (!drawn.span) { if (remembers) go(addressOf(chart, timeAt(chart, e)), true); return; }
    selected = drawn.span;
    showSelection(chart);
    if (!remembers) return;
    const form = $(".night", chart.closest(".card"));
    form.elements.since.value = typed(selected[0] * 1000);
    form.elements.at.value = selected[1] * 1000 > Date.now() + skew && "latest" in chart.dataset ? "" : typed(selected[1] * 1000);
    $("button", form).focus();
  }
  let selected = null; // the span that was dragged last; it outlives updates of the chart
  function showSelection(chart) {
    if (!selected) return;
    lay($(".span", chart), chart, ...selected);
    const zoom = $("[data-zoom]", chart.closest(".card")), address = new URL(location.href);
    address.searchParams.delete("part");
    address.searchParams.set("from", selected[0]);
    address.searchParams.set("to", selected[1]);
    zoom.href = address.href;
    zoom.hidden = false;
  }

  // On a narrow screen, a znode's data is below the whole tree.
  function revealZnode() {
    if ($("#znode").getBoundingClientRect().top > innerHeight) $("#znode").scrollIntoView();
  }

  // --- copying: the clipboard's own API exists only on localhost and with TLS ---------------
  async function copy(button) {
    const source = document.getElementById(button.dataset.copy);
    let copied = true;
    try {
      await navigator.clipboard.writeText(source.textContent);
    } catch {
      source.closest("details").open = true;
      getSelection().selectAllChildren(source);
      copied = document.execCommand("copy");
    }
    button.dataset.words ||= button.textContent;
    button.textContent = copied ? "Copied" : "Press Ctrl-C to copy";
    setTimeout(() => { button.textContent = button.dataset.words; }, 2000);
  }

  // --- keyboard ------------------------------------------------------------------------------
  function rove(items) { items.forEach((e, i) => { e.tabIndex = i === 0 ? 0 : -1; }); }
  function moveTo(items, el) {
    for (const e of items) if (e.tabIndex === 0) e.tabIndex = -1;
    el.tabIndex = 0;
    el.focus();
  }
  function gridKey(e, tile) {
    const items = $$(".tile", tile.closest("[data-grid]")), at = items.indexOf(tile);
    const height = el => el.parentElement.offsetTop, rack = $$(".tile", tile.closest(".grid"));
    const first = rack.findIndex(t => height(t) !== height(rack[0]));
    const columns = first < 0 ? rack.length : first;
    const to = { ArrowRight: at + 1, ArrowLeft: at - 1, ArrowDown: at + columns, ArrowUp: at - columns, Home: 0, End: items.length - 1 }[e.key];
    if (to === undefined) return;
    e.preventDefault();
    if (items[to]) moveTo(items, items[to]);
  }
  function treeKey(e, item) {
    const items = $$("[role=treeitem]", item.closest("[data-tree]")), at = items.indexOf(item);
    const parent = () => item.closest("[role=group]")?.parentElement.querySelector("[role=treeitem]");
    const open = item.getAttribute("aria-expanded") === "true";
    let to = null;
    switch (e.key) {
      case "ArrowDown": to = items[at + 1]; break;
      case "ArrowUp": to = items[at - 1]; break;
      case "Home": to = items[0]; break;
      case "End": to = items.at(-1); break;
      case "ArrowRight":
        if (open) to = item.parentElement.querySelector(":scope > [role=group] > li > [role=treeitem]"); else go(item.href, true);
        break;
      case "ArrowLeft":
        to = parent();
        if (open && to) go(to.href, true);
        break;
      case " ": go(item.href, true); break;
      default: return;
    }
    e.preventDefault();
    if (to) moveTo(items, to);
  }
  let chord = 0;
  function onKey(e) {
    if (e.ctrlKey || e.metaKey || e.altKey || e.isComposing) return;
    const el = e.target;
    if (el.closest?.("input, select, textarea")) { if (e.key === "Escape") el.blur(); return; }
    if ($("#keys").open) return;
    const tile = el.closest?.("[data-grid] .tile");
    if (tile) gridKey(e, tile);
    const item = el.closest?.("[role=treeitem]");
    if (item) treeKey(e, item);
    if (e.defaultPrevented) return;
    if (Date.now() - chord < 1500) {
      chord = 0;
      const index = $$("#keys .keys > div").findIndex(d => { const k = $$("kbd", d); return k.length === 2 && k[0].textContent === "g" && k[1].textContent === e.key; });
      if (index >= 0) { e.preventDefault(); $$("#nav nav:not(.clusters) a")[index]?.click(); }
      return;
    }
    switch (e.key) {
      case "g": chord = Date.now(); break;
      case "m": nextTheme(); break;
      case "?": $("#keys").showModal(); break;
      case "/": { const input = $("main input[type=search]"); if (input) { e.preventDefault(); input.focus(); input.select(); } break; }
    }
  }

  // --- beginning -----------------------------------------------------------------------------------
  let typing = 0;
  document.addEventListener("DOMContentLoaded", () => {
    root.classList.add("js");
    skew = Number(document.body.dataset.now) - Date.now();
    wear(theme());
    for (const [id, act] of [["theme", nextTheme], ["help", () => $("#keys").showModal()]]) {
      const button = document.getElementById(id);
      button.hidden = false;
      button.addEventListener("click", act);
    }
    $$("[data-hash]").forEach(rememberCard);
    prepare(document);
    title = document.title;
    status("connecting", "connecting");
    connect();
    setInterval(() => { watch(); if (!document.hidden) { tellTimes(document); drawBars(); } }, 1000);

    document.addEventListener("keydown", onKey);
    document.addEventListener("focusin", e => { const t = e.target.closest?.("[data-grid] .tile"); if (t) readOut(t); });
    document.addEventListener("pointerover", e => { const t = e.target.closest?.("[data-grid] .tile"); if (t) readOut(t); });
    for (const away of ["focusout", "pointerout"]) document.addEventListener(away, e => { const t = e.target.closest?.("[data-grid] .tile"); if (t) legend(t); });
    document.addEventListener("click", e => {
      const a = e.target.closest?.("a[data-soft]");
      if (!a || e.button || e.ctrlKey || e.metaKey || e.shiftKey) return;
      e.preventDefault();
      selected = null;
      go(a.href, true).then(() => { if (e.detail && a.matches("[role=treeitem].leaf")) revealZnode(); });
    });
    document.addEventListener("click", e => { if (e.target.matches("[data-copy]")) copy(e.target); });
    document.addEventListener("pointerdown", e => { sliding = e.target.matches("[data-moment]"); });
    for (const end of ["pointerup", "pointercancel"]) document.addEventListener(end, () => { sliding = false; });
    const send = (form, push) => {
      const address = new URL(form.action);
      address.search = new URLSearchParams([...new FormData(form)].filter(([, v]) => v !== ""));
      go(address, push);
    };
    document.addEventListener("submit", e => { const f = e.target.closest("form[data-soft]"); if (f) { e.preventDefault(); send(f, true); } });
    document.addEventListener("change", e => { const f = e.target.closest("form[data-soft]"); if (f && e.target.tagName === "SELECT") send(f, false); });
    document.addEventListener("input", e => {
      const f = e.target.closest("form[data-soft]");
      if (!f || e.target.type !== "search") return;
      clearTimeout(typing);
      typing = setTimeout(() => send(f, false), 250);
    });
    document.addEventListener("input", e => { if (e.target.matches("[data-moment]")) { tellMoment(e.target); slide(e.target, false); } });
    document.addEventListener("change", e => { if (e.target.matches("[data-moment]")) slide(e.target, true); });
    const onChart = (type, act) => document.addEventListener(type, e => { const c = e.target.closest?.("[data-chart]"); if (c) act(c, e); });
    onChart("pointerdown", (chart, e) => {
      if (e.button) return;
      drawing = { x: e.clientX, t: timeAt(chart, e), span: null };
      selected = null;
      $(".span", chart).hidden = $("[data-zoom]").hidden = true;
      chart.setPointerCapture(e.pointerId);
    });
    onChart("pointermove", pointAt);
    onChart("pointerup", pointUp);
    onChart("pointercancel", () => { drawing = null; });
    onChart("pointerout", (chart, e) => { if (!chart.contains(e.relatedTarget)) { $(".pointer", chart).hidden = true; if (!drawing) tellUnder(chart, ""); } });
    window.addEventListener("resize", () => $$("[data-chart]").forEach(drawAxis));
    window.addEventListener("popstate", () => { if (location.pathname + location.search !== place) go(location.href, false, false); });
    document.addEventListener("visibilitychange", () => { if (document.hidden) rest(); else connect(); });
    window.addEventListener("pageshow", e => { if (e.persisted) connect(); });
    window.addEventListener("pagehide", disconnect);
  });
})();
