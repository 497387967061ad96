"use strict";
(() => {
  const data = JSON.parse(document.getElementById("data").textContent);
  const dialog = document.getElementById("evidence");
  const body = document.getElementById("evidence-body");

  function element(name, className, ...children) {
    const node = document.createElement(name);
    if (className) node.className = className;
    node.append(...children.filter(child => child !== null && child !== undefined));
    return node;
  }

  /* Sixteen bytes a line: offset, hex, text. */
  function dump(hex) {
    const cut = hex.indexOf("...");
    const digits = cut < 0 ? hex : hex.slice(0, cut);
    const lines = [];
    for (let at = 0; at < digits.length; at += 32) {
      const bytes = digits.slice(at, at + 32).match(/../g) || [];
      const text = bytes.map(b => { const c = parseInt(b, 16); return c > 31 && c < 127 ? String.fromCharCode(c) : "."; });
      lines.push((at / 2).toString(16).padStart(6, "0") + "  " + bytes.join(" ").padEnd(48) + " " + text.join(""));
    }
    if (cut >= 0) lines.push(hex.slice(cut));
    return lines.join("\n");
  }

  function block(title, text, className) {
    return element("div", "", element("h4", "", title), element("pre", className, text));
  }

  /* Error numbers are followed by their names. */
  function json(value) {
    return JSON.stringify(value, null, 2).replace(/("errorCode": (-?\d+))/g, (whole, text, code) =>
      data.errors[code] ? text + " " + data.errors[code] : text);
  }

  function stepOf(step, number) {
    const details = element("details", "step");
    const wanted = step.expected && step.expected.length ? step.expected[0].connection || "kept" : "";
    details.open = step.verdict !== "pass" || number === 1;
    details.append(element("summary", "",
      element("span", "v " + step.verdict, step.verdict), " ", element("b", "", number + " " + step.verb), " ",
      step.alternative ? step.alternative + " " : "", element("span", "why", step.reason || "")));
    const inner = element("div", "");
    if (step.connection)
      inner.append(element("p", "", "connection: expected " + (wanted || "any") + ", got " + step.connection +
        " \u00b7 " + step.ms + " ms" + (step.api ? " \u00b7 " + step.api + " v" + step.version : "")));
    if (step.expected && step.expected.length)
      inner.append(element("div", "pair", block("expected: one of these", json(step.expected)),
        block("got", step.got === undefined ? "(no response)" : json(step.got))));
    if (step.unreadable) inner.append(block("cannot be read", step.unreadable));
    const pair = element("div", "pair");
    if (step.request !== undefined) pair.append(block("request", json(step.request)));
    if (step.response !== undefined) pair.append(block("response", json(step.response)));
    for (const hex of step.requestHex || []) pair.append(block("request bytes", dump(hex), "bytes"));
    for (const hex of step.responseHex || []) pair.append(block("response bytes", dump(hex), "bytes"));
    inner.append(pair);
    details.append(inner);
    return details;
  }

  function requirementOf(id) {
    const row = data.requirements[id];
    if (!row) return null;
    return element("p", "", element("span", "level", row.level), " ", row.text,
      element("span", "source", element("code", "", id), " ", element("b", "origin", row.origin), " ", row.source));
  }

  const red = new Set(["fail", "xpass", "inconclusive", "error"]);

  function quoted(text) {
    return /^[\w/.:@%+=,-]+$/.test(text) ? text : "'" + text.replace(/'/g, "'\\''") + "'";
  }

  /* Claims of the profile are judged by every run. */
  function repeatOf(result, row) {
    const cases = (row.foundIn || (["profile", "setup"].includes(row.family) ? "sanity.*" : row.id)).replace(/@end$/, "");
    const cut = result.repeat.includes("--") ? result.repeat.indexOf("--") : result.repeat.length;
    const address = result.launcher ? [] : ["--bootstrap-server", result.target.bootstrap];
    const words = ["conformance", "run", ...result.repeat.slice(0, cut), ...address,
      "--only", cases, ...result.repeat.slice(cut)];
    return words.map(word => quoted(String(word))).join(" ");
  }

  function beginDialog(badge, name, subtitle) {
    const title = element("h3", "", badge, " ", name);
    const close = element("button", "close", "Close");
    title.id = "evidence-title";
    close.type = "button";
    close.addEventListener("click", () => dialog.close());
    body.replaceChildren(element("div", "top", element("div", "", title, element("div", "", subtitle)), close));
  }

  const titles = new Map([...document.querySelectorAll("tr.case th")].map(({ children: [id, title] }) =>
    [id.textContent, title.textContent]));

  function show(r, c) {
    const result = data.results[r];
    const row = result.cases[c];
    beginDialog(element("span", "v " + row.verdict, row.verdict), row.id, titles.get(row.id));
    if (row.reason) body.append(element("p", red.has(row.verdict) ? "note" : "why", row.reason));
    if (row.note) body.append(element("p", "", row.note));
    for (const id of row.requirements || []) body.append(requirementOf(id) || "");
    if (row.finding?.lines) body.append(block(row.finding.summary, row.finding.lines.join("\n")));
    if (row.finding?.replay) body.append(block("run it again", row.finding.replay));
    for (const [number, step] of Object.entries(row.steps || {})) body.append(stepOf(step, +number));
    if (/^(pass|xfail)/.test(row.verdict))
      body.append(element("p", "why", "The requests and responses that went as expected are in result.json."));
    if (row.leftBehind) body.append(element("p", "note", "left behind: " + row.leftBehind));
    if (Array.isArray(result.repeat)) body.append(block("run it again", repeatOf(result, row)));
    history.replaceState(null, "", "#" + row.id);
    dialog.showModal();
    dialog.scrollTop = 0;
  }

  /* The states of a rule on a path, worst first, with the verdicts whose colors they have. */
  const states = new Map([["not enforced", "fail"], ["too strict", "pass-lenient"], ["not tested", "disabled"],
    ["enforced", "pass"], ["not tried", "disabled"], ["not implemented", "xfail"]]);
  const has = (cell, outcome) => Object.values(cell.consumers || {}).some(client => client.outcome === outcome);
  const stops = cell => has(cell, "stops");
  const rankOf = cells => [...states.keys()].findIndex(state => cells.some(cell => cell.state === state));
  const badgeOf = (name, state, text) => element(name, "v " + states.get(state), text || state);

  function groupBy(list, member) {
    const groups = new Map(list.map(item => [item[member], []]));
    list.forEach(item => groups.get(item[member]).push(item));
    return groups;
  }

  function showRule(cell) {
    beginDialog(badgeOf("span", cell.state), cell.rule, `${cell.path} \u00b7 ${cell.run.target.name}`);
    if (cell.remark) body.append(element("p", "", cell.remark));
    for (const [client, { outcome, error }] of Object.entries(cell.consumers || {}))
      body.append(element("p", outcome === "stops" ? "note" : "", element("b", "", client),
        { stops: " cannot read past the batch", skips: " silently skips valid records behind the batch",
          reads: " reads past the batch" }[outcome] || " was not tried",
        error ? ": " + error : null));
    if (cell.sent)
      body.append(element("div", "pair", block("value", cell.value),
        block("result", cell.result === "NONE" ? "accepted" : "rejected with " + cell.result),
        block("request bytes", dump(cell.sent), "bytes"), block("response bytes", dump(cell.received || ""), "bytes")));
    if (Array.isArray(cell.run.repeat)) body.append(block("run it again", repeatOf(cell.run, cell.row)));
    dialog.showModal();
  }

  function ruleButton(cell) {
    const harm = stops(cell) ? "stops a consumer" : has(cell, "skips") ? "a consumer skips" : null;
    const button = badgeOf("button", cell.state, harm);
    button.classList.toggle("stops", stops(cell));
    button.addEventListener("click", () => showRule(cell));
    return button;
  }

  /* One line for each broker. */
  function ruleRows(rule, cells, paths) {
    return element("tbody", "", ...[...groupBy(cells, "run")].map(([run, own], i) => element("tr", "",
      element("th", "", i ? "" : rule), data.results.length > 1 ? element("td", "none", run.target.name) : null,
      ...paths.map(path => element("td", "", ...own.filter(cell => cell.path === path).map(ruleButton))))));
  }

  function ruleCounts(run, cells) {
    const rules = [...groupBy(cells, "rule").values()];
    const ranks = rules.map(rankOf);
    const stopping = rules.filter(own => own.some(stops)).length;
    const badges = [...states.keys()].map((state, rank) =>
      ranks.includes(rank) ? badgeOf("span", state, `${ranks.filter(own => own === rank).length} ${state}`) : null);
    if (stopping)
      badges.splice(1, 0, element("span", "v fail stops", `${stopping} of them stop${stopping > 1 ? "" : "s"} a consumer`));
    return element("span", "tally", data.results.length > 1 ? run.target.name : null, ...badges);
  }

  function gridOf([title, cells]) {
    const paths = [...groupBy(cells, "path").keys()];
    const columns = ["rule", ...data.results.length > 1 ? ["broker"] : [], ...paths];
    const rules = [...groupBy(cells, "rule")].sort(([, a], [, b]) => b.some(stops) - a.some(stops) || rankOf(a) - rankOf(b));
    return element("details", "",
      element("summary", "", element("b", "", title), ...[...groupBy(cells, "run")].map(own => ruleCounts(...own))),
      element("div", "", element("table", "",
        element("thead", "", element("tr", "", ...columns.map(name => element("th", "", name)))),
        ...rules.map(([rule, own]) => ruleRows(rule, own, paths)))));
  }

  const cellOf = cell => Array.isArray(cell) ? { path: cell[0], state: cell[1], remark: cell[2] } : cell;
  const ruleCells = data.results.flatMap(run => run.cases.flatMap(row => (row.grids || []).flatMap(({ title, rules }) =>
    Object.entries(rules).flatMap(([rule, own]) => own.map(cell => ({ ...cellOf(cell), rule, grid: title, run, row }))))));
  if (ruleCells.length)
    document.getElementById("rules").append(element("h2", "", "Which rules does it enforce?"),
      ...[...groupBy(ruleCells, "grid")].map(gridOf));

  const cells = [...document.querySelectorAll("button[data-c]")];
  for (const cell of cells) {
    cell.ariaHasPopup = "dialog";
    cell.addEventListener("click", () => show(+cell.dataset.r, +cell.dataset.c));
  }
  dialog.addEventListener("close", () => history.replaceState(null, "", location.pathname + location.search));
  dialog.addEventListener("click", event => { if (event.target === dialog) dialog.close(); });

  /* Arrow keys walk through the matrix. */
  document.addEventListener("keydown", event => {
    const cell = event.target.closest ? event.target.closest("button[data-c]") : null;
    const step = { ArrowDown: 1, ArrowUp: -1, ArrowRight: 0, ArrowLeft: 0 }[event.key];
    if (!cell || !cell.closest("tr.case") || step === undefined || dialog.open) return;
    const r = +cell.dataset.r + ({ ArrowRight: 1, ArrowLeft: -1 }[event.key] || 0);
    const rows = [...document.querySelectorAll(".family[open] tr.case:not([hidden])")];
    const row = rows[rows.indexOf(cell.closest("tr")) + step];
    const next = row ? row.querySelector(`button[data-r="${r}"]`) : null;
    if (next) { event.preventDefault(); next.focus(); }
  });

  const find = document.getElementById("find");
  const differ = document.getElementById("differ");
  const boxes = [...document.querySelectorAll("input[name=v]")];
  function filter() {
    const words = find.value.toLowerCase().split(/\s+/).filter(Boolean);
    const wanted = new Set(boxes.filter(box => box.checked).map(box => box.value));
    let shown = 0;
    for (const group of document.querySelectorAll(".family tbody")) {
      const head = group.querySelector(".req");
      const text = head ? head.textContent.toLowerCase() : "";
      let any = false;
      for (const row of group.querySelectorAll("tr.case")) {
        const own = text + " " + row.textContent.toLowerCase();
        const verdicts = [...row.querySelectorAll("button[data-v]")].map(cell => cell.dataset.v);
        row.hidden = !words.every(word => own.includes(word)) || !verdicts.some(verdict => wanted.has(verdict)) ||
          (differ !== null && differ.checked && verdicts.length === data.results.length && new Set(verdicts).size === 1);
        if (!row.hidden) { any = true; shown++; }
      }
      group.hidden = !any;
    }
    for (const family of document.querySelectorAll(".family")) {
      const verdicts = [...family.querySelectorAll("tr.case:not([hidden]) button")].map(cell => cell.dataset);
      family.hidden = verdicts.length === 0;
      family.open = words.length > 0 || wanted.size < boxes.length || differ?.checked;
      family.querySelector("summary span").replaceChildren(...[...groupBy(verdicts, "v")].map(([verdict, own]) =>
        element("span", "v " + verdict, `${own.length} ${verdict}`)));
    }
    document.getElementById("shown").textContent = shown + (shown === 1 ? " case" : " cases");
  }
  find.addEventListener("input", filter);
  if (differ) differ.addEventListener("change", filter);
  boxes.forEach(box => box.addEventListener("change", filter));
  document.getElementById("filter").addEventListener("submit", event => event.preventDefault());
  filter();

  for (const link of document.querySelectorAll("a[href^='#family-']"))
    link.addEventListener("click", () => { document.getElementById(link.hash.slice(1)).open = true; });

  /* A link to "#case" opens its evidence: of the first target on which it did not pass, else of the first. */
  const wanted = decodeURIComponent(location.hash.slice(1));
  const linked = data.results.map((result, r) => [r, result.cases.findIndex(row => row.id === wanted)])
    .filter(([, c]) => c >= 0);
  const first = linked.find(([r, c]) => data.results[r].cases[c].verdict !== "pass") || linked[0];
  if (wanted && first) show(...first);
})();
