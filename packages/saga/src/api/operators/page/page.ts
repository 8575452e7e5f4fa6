/**
 * The operator page. Saga data is always inserted as text, never as HTML.
 *
 * Its script is one module, put together from the files of this folder. The address holds the view:
 * the state, the filters, the search and the chosen saga. The history's entry holds the list's page.
 * `refresh` draws that view, every two seconds and after each click.
 */
import { pageOf } from '@ds/internal/operator-pages';
import { ACTIONS } from './actions.ts';
import { DETAIL } from './detail.ts';
import { HISTORY } from './history.ts';
import { LIST } from './list.ts';
import { STYLE } from './style.ts';
import { WORDING } from './wording.ts';

const BODY = `<div id="refusal" role="alert" hidden><p></p><button id="dismiss">Dismiss</button></div>
<main><nav id="states"></nav><section id="many">
<div id="filters"><input id="search" type="search" placeholder="Search ids" aria-label="Search ids">
<input id="saga" type="search" placeholder="Saga name" aria-label="Filter by saga name" list="names">
<input id="prefix" type="search" placeholder="Id prefix" aria-label="Filter by id prefix">
<input id="tenant" type="search" placeholder="Tenant" aria-label="Filter by tenant">
<datalist id="names"></datalist></div>
<ul id="sagas"></ul><p id="none" class="muted" hidden></p>
<nav id="pages"><button id="previous">Previous</button><button id="next">Next</button>
<small id="page"></small></nav></section>
<section id="chosen"><button id="back">‹ All sagas</button><p id="absent" class="muted"></p>
<div id="one" hidden><h2 id="title"></h2><div id="state"></div>
<div id="problems"></div><div id="actions"></div><div id="facts"></div>
<h3>Timeline</h3><div id="lanes"></div><ul id="legend" aria-label="Legend"></ul>
<h3>History</h3><button id="earlier"></button><ol id="events"></ol>
<details><summary>Input and results</summary><pre id="data"></pre></details></div></section>
</main>`;

const VIEW = `
/** A link can sign its holder in. The token is then taken out of the address. */
function takeToken() {
  if (location.hash.length <= 1) return;
  let token = location.hash.slice(1);
  try {
    token = decodeURIComponent(token);
  } catch {} // a token with a literal percent sign is used unchanged
  sessionStorage.setItem(tokenKey, token);
  history.replaceState(null, '', location.pathname + location.search);
}

const DEFAULT_VIEW = { state: 'parked', search: '', saga: '', prefix: '', tenant: '', id: '' };
const INPUTS = ['search', 'saga', 'prefix', 'tenant'];
const view = {};

function readAddress() {
  takeToken();
  const query = new URLSearchParams(location.search);
  for (const [name, value] of Object.entries(DEFAULT_VIEW)) view[name] = query.get(name) ?? value;
  for (const name of INPUTS) byId(name).value = view[name];
  cursors = history.state?.cursors ?? [undefined];
}

/** Choosing a saga is a step in the browser's history, so that Back returns to the list. */
function changeView(changes) {
  const isStep = 'id' in changes && changes.id !== view.id;
  Object.assign(view, changes);
  const url = new URL(location.href);
  for (const [name, value] of Object.entries(view)) {
    if (value === DEFAULT_VIEW[name]) url.searchParams.delete(name);
    else url.searchParams.set(name, value);
  }
  history[isStep ? 'pushState' : 'replaceState']({ cursors }, '', url);
}

const drawn = {};
/** Re-renders only changed sections, to preserve pending clicks and text selections. */
function draw(id, from, children) {
  const text = JSON.stringify(from);
  if (drawn[id] === text) return;
  drawn[id] = text;
  redraw(byId(id), ...children().filter(Boolean));
}

// A result is sent as it was typed, because parsing it here could round its numbers.
async function call(what, more, resultText) {
  const body = JSON.stringify({ do: what, ...more });
  const { result } = await post(resultText ? body.slice(0, -1) + ',"result":' + resultText + '}' : body);
  return result;
}

/** Returns the error of a saga that does not exist, or whose history does not replay. */
function unlessReplayFails(error) {
  if (!error.code?.startsWith('SAGA_') || error.code === 'SAGA_CLOSED') throw error;
  return error;
}

/** Identifies the latest refresh. The responses of an earlier one are discarded. */
let latest = 0;

async function refresh() {
  const mine = ++latest;
  const isLatest = () => mine === latest;
  hideOtherSaga();
  const outcomes = await Promise.allSettled([showList(isLatest), showChosen(isLatest)]);
  if (!isLatest()) return;
  // Otherwise a search that has failed would seem to go on.
  if (outcomes[0].status === 'rejected') byId('none').hidden = true;
  const error = outcomes.find(({ status }) => status === 'rejected')?.reason;
  byId('problem').textContent = error?.message ?? '';
  document.body.classList.toggle('stale', error?.isDown === true);
}`;

const START = `
// This also fires when only the fragment changes, which loads no new page.
addEventListener('popstate', () => {
  readAddress();
  turnTo(cursors);
});
readAddress();`;

export const PAGE: string = pageOf({
  title: 'Sagas',
  style: STYLE,
  body: BODY,
  script: [VIEW, WORDING, LIST, DETAIL, HISTORY, ACTIONS, START].join('\n'),
});
