/** The operator page. Saga data is always inserted as text, never as HTML. */
import { pageOf } from '@ds/internal/operator-pages';
import { PLACE_STEP } from '../../core/place.ts';

const STYLE = `
nav, #actions { display: flex; flex-wrap: wrap; align-items: baseline; gap: .4rem; margin: .6rem 0 }
main { display: grid; grid-template-columns: minmax(14rem, 1fr) 2.2fr; gap: 1.5rem; margin-top: 1rem }
@media (max-width: 45rem) { main { grid-template-columns: minmax(0, 1fr) } }
#login:not([hidden]) ~ * { display: none }
#search { width: 100%; margin-bottom: .5rem }
#sagas { list-style: none; margin: 0; padding: 0 }
#sagas button { display: flex; flex-wrap: wrap; justify-content: space-between; gap: 0 1rem; width: 100%; text-align: left }
#sagas button { border: 0; border-bottom: 1px solid var(--line); border-radius: 0 }
#sagas button:hover, #sagas [aria-current] { background: #8882 }
#sagas b { font-weight: 500; overflow-wrap: anywhere }
#sagas .summary, #sagas .reason { width: 100%; overflow: hidden; text-overflow: ellipsis; white-space: nowrap }
#sagas .reason { color: var(--bad) }
#one { min-width: 0 }
#title { margin-top: 0 }
.problem { border-left: .3rem solid var(--bad); padding: .2rem .7rem; margin: .7rem 0 }
.lane { display: grid; grid-template-columns: minmax(0, 1fr) 3fr 4rem; gap: .7rem; align-items: center; margin: .3rem 0 }
.lane span { overflow: hidden; text-overflow: ellipsis; white-space: nowrap }
@media (max-width: 45rem) { .lane { grid-template-columns: 1fr 4rem; row-gap: 0 } .lane span:first-child { grid-column: 1 / -1 } }
.track { position: relative; height: 1.3rem; background: #8881; border-radius: .3rem }
.bar { position: absolute; top: 0; bottom: 0; min-width: .4rem; border-radius: .3rem; background: #8a8f98 }
.ended, .delivered, .received, .woke, .chosen, .skipped { background: var(--good) }
.failed, .caught { background: #d9822b }
.waiting { background: #c9a227 }
.parked { background: var(--bad) }
#facts div { margin: .3rem 0; overflow-wrap: anywhere }
#facts button { margin: 0 .3rem .2rem 0 }
details { margin-top: 1rem }
pre { overflow: auto; font-size: .85em; margin: .3rem 0 }`;

const SCRIPT = `
const STATES = ['parked', 'ready', 'asleep', 'waiting', 'ended'];
const drawn = {};
/** Re-renders only changed sections, to preserve pending clicks and text selections. */
const draw = (id, from, children) => {
  const text = JSON.stringify(from);
  if (drawn[id] === text) return;
  drawn[id] = text;
  byId(id).replaceChildren(...children());
};
const span = (ms) =>
  ms < 1000
    ? Math.round(ms) + ' ms'
    : ms < 120000
      ? (ms / 1000).toFixed(1) + ' s'
      : ms < 7200000
        ? Math.round(ms / 60000) + ' min'
        : ms < 172800000
          ? Math.round(ms / 3600000) + ' h'
          : Math.round(ms / 86400000) + ' days';
if (location.hash.length > 1) {
  let token = location.hash.slice(1);
  try {
    token = decodeURIComponent(token);
  } catch {} // a token with a literal percent sign is used unchanged
  sessionStorage.setItem(tokenKey, token);
  history.replaceState(null, '', location.pathname + location.search);
}
let state = 'parked';
let chosen;

// A result is sent as it was typed, because parsing it here could round its numbers.
async function call(what, more, resultText) {
  const body = JSON.stringify({ do: what, ...more });
  const { result } = await post(resultText ? body.slice(0, -1) + ',"result":' + resultText + '}' : body);
  return result;
}

const PAGE_SIZE = 25;
const COUNT_EVERY_MS = 10000;
/** The last entry before each page that has been visited. */
let cursors = [undefined];
let nextCursor;
let counts = {};
let countedAt = 0;
/** Identifies the latest refresh. The responses of an earlier one are discarded. */
let latest = 0;

async function show() {
  const mine = ++latest;
  const text = byId('search').value.trim();
  const after = cursors.at(-1);
  const { entries, next } = text ? await find(text, after, mine) : await list(after);
  if (Date.now() - countedAt > COUNT_EVERY_MS) {
    counts = await call('count');
    countedAt = Date.now();
  }
  if (mine !== latest) return;
  nextCursor = next;
  showStates(text);
  showList(entries, text);
  if (chosen !== undefined) await showOne(chosen, mine);
  // The list and the chosen saga are usable before the summaries arrive.
  await readSummaries(entries, mine);
  if (mine === latest) showList(entries, text);
}

/**
 * The name, start time and reason for parking of each row that is shown, by its keyOf. A summary
 * costs a replay, so it is read when its row appears, and not at every refresh.
 */
const summaries = new Map();
const keyOf = ({ id, state }) => state + ' ' + id;

async function readSummaries(entries, mine) {
  const shown = new Set(entries.map(keyOf));
  for (const key of summaries.keys()) if (!shown.has(key)) summaries.delete(key);
  // One at a time, so that the page takes little from the worker that serves it.
  for (const entry of entries) {
    if (mine !== latest) return;
    if (summaries.has(keyOf(entry))) continue;
    const status = await call('show', { id: entry.id }).catch(unlessReplayFails);
    summaries.set(keyOf(entry), summaryOf(status));
  }
}

function summaryOf(status) {
  if (status instanceof Error) return { reason: status.message };
  const { saga, startedAtMs, parked } = status;
  const reasons = parked.map(({ step, error }) => (step ? step + ': ' : '') + error.message);
  return { saga, startedAtMs, reason: reasons.join('; ') };
}

/** The lines below a saga's id. The age has whole minutes, so that the list is rarely redrawn. */
function linesOf(entry) {
  const { saga, startedAtMs, reason } = summaries.get(keyOf(entry)) ?? {};
  const ageMs = Date.now() - startedAtMs;
  const minutes = Math.floor(ageMs / 60000);
  const age = minutes < 1 ? 'under a minute' : minutes < 2 ? '1 min' : span(minutes * 60000);
  return { summary: saga && saga + ', began ' + age + ' ago', reason };
}

async function list(after) {
  const found = await call('list', { state, after, limit: PAGE_SIZE + 1 });
  const entries = found.slice(0, PAGE_SIZE);
  return { entries, next: found.length > PAGE_SIZE ? entries.at(-1) : undefined };
}

/** The server scans a bounded part of the index per call, so continues until there is a match. */
async function find(text, after, mine) {
  for (;;) {
    const found = await call('search', { text, after, limit: PAGE_SIZE });
    if (found.entries.length > 0 || !found.next || mine !== latest) return found;
    after = found.next;
  }
}

function showStates(text) {
  draw('states', [state, counts, text === ''], () =>
    STATES.map((name) => {
      const { count = 0, more } = counts[name] ?? {};
      const onclick = () => {
        state = name;
        byId('search').value = '';
        countedAt = 0;
        turnTo([undefined]);
      };
      const number = el('b', { textContent: count.toLocaleString('en') + (more ? '+' : '') });
      const button = el('button', { onclick }, name + ' ', number);
      button.setAttribute('aria-pressed', name === state && !text);
      return button;
    }),
  );
}

function showList(entries, text) {
  const rows = entries.map((entry) => ({ ...entry, ...linesOf(entry) }));
  const line = (className, text) => (text ? el('small', { className, textContent: text, title: text }) : undefined);
  draw('sagas', [rows, chosen, text], () =>
    rows.map(({ id, state, atMs, summary, reason }) => {
      const button = el(
        'button',
        { onclick: () => choose(id) },
        el('b', { textContent: id }),
        el('small', { textContent: text ? state : atMs > 0 ? time(atMs) : '' }),
        line('summary', summary),
        line('reason', reason),
      );
      if (id === chosen) button.setAttribute('aria-current', 'true');
      return el('li', {}, button);
    }),
  );
  byId('none').hidden = entries.length > 0;
  byId('previous').disabled = cursors.length === 1;
  byId('next').disabled = !nextCursor;
  byId('page').textContent = 'Page ' + cursors.length;
}

function turnTo(pages) {
  cursors = pages;
  nextCursor = undefined;
  refresh();
}

/** Hides the previous saga first, so that its buttons can never be taken for the new one's. */
function choose(id) {
  if (id !== chosen) byId('one').hidden = true;
  chosen = id;
  refresh();
}

/** Cached state of the selected saga. Its history is fetched incrementally. */
let known = {};
async function showOne(id, mine) {
  const before = known.id === id ? known : { id, events: [] };
  let now = before;
  try {
    const news = await call('history', { id, seen: before.events.at(-1)?.number ?? 0 });
    if (news.length > 0) {
      const all = [...before.events, ...news];
      // A new round replaces the earlier history.
      const events = all.slice(all.findLastIndex(({ type }) => type === 'started'));
      now = { id, events, ...(await describe(id, events)) };
    } else {
      // A signal can reach the inbox without an event in the history.
      const status = await call('show', { id }).catch(unlessReplayFails);
      if (!(status instanceof Error)) now = { ...before, status };
    }
  } catch (error) {
    if (mine !== latest) return;
    known = {};
    byId('one').hidden = true;
    throw error;
  }
  if (mine !== latest) return;
  known = now;
  // A retry can park the saga again, for another reason, between two refreshes.
  if (known.status) summaries.set(keyOf({ id, state: known.status.state }), summaryOf(known.status));
  render(known);
}

function unlessReplayFails(error) {
  if (!error.code?.startsWith('SAGA_') || error.code === 'SAGA_CLOSED') throw error;
  return error;
}

/** Without its definition a saga cannot be replayed, so its status is taken from the history. */
async function describe(id, events) {
  const spans = await call('timeline', { id }).catch(unlessReplayFails);
  let status = await call('show', { id }).catch(unlessReplayFails);
  if (status instanceof Error) {
    const { saga, version, input, atMs } = events[0];
    const { type, ending = type === 'abandoned' ? type : undefined } = events.at(-1);
    const parked = ending ? [] : [{ step: '', error: { message: status.message } }];
    status = { saga, version, input, ending, parked, state: 'parked', startedAtMs: atMs };
  }
  return { status, spans: Array.isArray(spans) ? spans : [] };
}

function render({ id, events, status, spans }) {
  const { saga, version, round, ending, cause, parked, input, results, output } = status;
  const last = events.at(-1);
  const lasted = span((ending ? last.recordedAt : Date.now()) - status.startedAtMs);
  draw('title', id, () => [id]);
  byId('state').textContent =
    saga +
    ', version ' +
    version +
    (round > 1 ? ', round ' + round : '') +
    ': ' +
    (ending ?? status.state) +
    ', began ' +
    time(status.startedAtMs) +
    ', ' +
    lasted +
    (cause ? '. ' + cause.message : '');
  const { progress, unreadSignals, refusedSignals, parentId, children, waitingForPlace } = status;
  const shown = [progress, unreadSignals, refusedSignals, parentId, children, waitingForPlace];
  draw('facts', shown, () => facts(status));
  draw('lanes', [id, last.number, parked], () => lanes(events, spans, status));
  draw('problems', [id, parked], () =>
    parked.map(({ step, error }) =>
      el(
        'div',
        { className: 'problem' },
        el('strong', { textContent: step || 'the whole saga' }),
        ': ' + error.message + ' ',
        step
          ? action('Mark as done', 'skip', { id, step }, 'Result of the step, as JSON:', 'result')
          : '',
      ),
    ),
  );
  const failures = events.filter(({ step, error }) => step && error).slice(-20);
  draw('failures', [id, failures], () =>
    failures.map(({ step, error, recordedAt }) =>
      el(
        'details',
        {},
        el('summary', { textContent: 'Stack trace of ' + step + ', ' + time(recordedAt) }),
        el('pre', { textContent: error.stack ?? error.name + ' (no stack was recorded)' }),
      ),
    ),
  );
  const abandon = action('Give up (abandon)', 'giveUp', { id }, 'Nothing will be compensated. Reason:', 'reason');
  draw('actions', [id, ending, parked.length > 0], () =>
    ending
      ? []
      : parked.length > 0
        ? [
            action('Retry', 'retry', { id }),
            action('Compensate', 'compensate', { id }, 'Reason:', 'reason'),
            abandon,
          ]
        : [action('Cancel', 'cancel', { id }, 'The saga will be compensated. Reason:', 'reason'), abandon],
  );
  const data = { input, results, output };
  draw('data', data, () => [JSON.stringify(data, null, 2)]);
  draw('events', [id, last.number], () => [events.map((each) => JSON.stringify(each)).join('\\n')]);
  byId('one').hidden = false;
}

/** What the timeline does not show: the progress, the inbox, and the related sagas. */
function facts({ progress, unreadSignals = [], refusedSignals = [], parentId, children = {}, waitingForPlace }) {
  const row = (title, ...content) => el('div', {}, el('strong', { textContent: title + ': ' }), ...content);
  const link = (id) => el('button', { textContent: id, onclick: () => choose(id) });
  const counted = ({ name, count }) => (count > 1 ? count.toLocaleString('en') + ' × ' : '') + name;
  const childIds = Object.values(children);
  const { key, ahead, holders = [] } = waitingForPlace ?? {};
  const holder = ({ id, state }) => el('button', { textContent: id + ' (' + state + ')', onclick: () => choose(id) });
  return [
    waitingForPlace && row('Waits for a place', (key ? 'key ' + key + ', ' : '') + 'behind ' + ahead.toLocaleString('en')),
    holders.length > 0 && row('Places are held by', ...holders.map(holder)),
    progress !== undefined && row('Progress', JSON.stringify(progress)),
    unreadSignals.length > 0 && row('Unread signals', unreadSignals.map(counted).join(', ')),
    ...refusedSignals.map((each) => row('Refused ' + counted(each), each.reason)),
    parentId !== undefined && row('Parent', link(parentId)),
    childIds.length > 0 && row('Children', ...childIds.slice(-50).map(link)),
  ].filter(Boolean);
}

/** One timeline row per step, with a bar for each attempt and the total duration. */
function lanes(events, spans, { parked, steps = {} }) {
  const first = events[0].recordedAt;
  const all = Math.max(1, events.at(-1).recordedAt - first);
  const starts = new Map(spans.map(({ number, startMs }) => [number, startMs]));
  const rows = new Map();
  const rowOf = (step) => {
    if (!rows.has(step)) rows.set(step, { track: el('div', { className: 'track' }), ms: 0 });
    return rows.get(step);
  };
  for (const { type, step, verdict, number, recordedAt, error } of events) {
    if (!step) continue;
    const start = starts.get(number) ?? recordedAt;
    const after = starts.has(number) ? ' after ' + span(recordedAt - start) : '';
    const bar = el('div', {
      className: 'bar ' + (verdict === 'park' ? 'parked' : type),
      title: type + after + (error ? ': ' + error.message : ''),
    });
    bar.style.left = (98 * (start - first)) / all + '%';
    bar.style.width = (98 * (recordedAt - start)) / all + '%';
    rowOf(step).track.append(bar);
    rowOf(step).ms += recordedAt - start;
  }
  for (const { step } of parked) if (step) rowOf(step);
  const isOpen = (step) => steps[step] === 'running' || steps[step] === 'waiting';
  for (const step of Object.keys(steps).filter(isOpen).slice(0, 50)) rowOf(step);
  // The wait for a place is not one of the saga's own steps, and facts() describes it.
  rows.delete('${PLACE_STEP}');
  return [...rows].map(([step, { track, ms }]) =>
    el(
      'div',
      { className: 'lane' },
      el('span', { textContent: step, title: step }),
      track,
      el('small', { textContent: isOpen(step) ? steps[step] : starts.size > 0 ? span(ms) : '' }),
    ),
  );
}

function action(label, what, more, question, field) {
  return el('button', {
    textContent: label,
    onclick: async () => {
      const given = {};
      let resultText;
      if (question) {
        const answer = prompt(label + ': ' + more.id + '\\n' + question);
        if (answer === null) return;
        try {
          if (answer !== '' && field === 'result') JSON.parse((resultText = answer));
          else if (answer !== '') given[field] = answer;
        } catch {
          return tell(new Error('invalid JSON; a string needs quotes'));
        }
      }
      countedAt = 0;
      await call(what, { ...more, ...given }, resultText).then(refresh, tell);
    },
  });
}

const tell = (error) => {
  byId('problem').textContent = error.message;
};
const refresh = () =>
  show().then(() => {
    byId('problem').textContent = '';
  }, tell);
byId('search').oninput = () => turnTo([undefined]);
byId('previous').onclick = () => turnTo(cursors.slice(0, Math.max(1, cursors.length - 1)));
byId('next').onclick = () => nextCursor && turnTo([...cursors, nextCursor]);`;

const BODY = `<nav id="states"></nav>
<main><section><input id="search" type="search" placeholder="Search ids" aria-label="Search ids">
<ul id="sagas"></ul><p id="none" class="muted" hidden>None.</p>
<nav id="pages"><button id="previous">Previous</button><button id="next">Next</button>
<small id="page"></small></nav></section>
<section id="one" hidden><h2 id="title"></h2><div id="state" class="muted"></div>
<div id="problems"></div><div id="facts"></div><div id="actions"></div><div id="lanes"></div><div id="failures"></div>
<details><summary>Input and results</summary><pre id="data"></pre></details>
<details><summary>History</summary><pre id="events"></pre></details></section>
</main>`;

export const PAGE: string = pageOf({ title: 'Sagas', style: STYLE, body: BODY, script: SCRIPT });
