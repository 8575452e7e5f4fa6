/** The part of the page's script that lists, filters, searches and pages the sagas. */
export const LIST = `
const STATES = ['parked', 'ready', 'asleep', 'waiting', 'ended'];
const PAGE_SIZE = 25;
const COUNT_EVERY_MS = 10000;
/** The position before each page that has been visited. */
let cursors = [undefined];
let nextCursor;
let counts = {};
let countedAt = 0;
const sagaNames = new Set();

async function showList(isLatest) {
  const { entries, next } = await readPage(cursors.at(-1), isLatest);
  if (Date.now() - countedAt > COUNT_EVERY_MS) {
    counts = await call('count');
    countedAt = Date.now();
    for (const [key, { isMoving }] of summaries) if (isMoving) outdated.add(key);
  }
  if (!isLatest()) return;
  nextCursor = next;
  drawStates();
  drawRows(entries);
  // The list is usable before the summaries arrive.
  await readSummaries(entries, isLatest);
  if (isLatest()) drawRows(entries);
}

const filtersOf = ({ saga, prefix, tenant }) => ({ saga: saga.trim() || undefined, prefix: prefix || undefined, tenant: tenant || undefined });
const isFiltered = () => Object.values(filtersOf(view)).some(Boolean);

/** A search covers all sagas. Otherwise the state and the filters apply together. */
async function readPage(after, isLatest) {
  const text = view.search.trim();
  if (text) return search(text, after, isLatest);
  const state = STATES.includes(view.state) ? view.state : undefined;
  if (state === undefined || isFiltered()) {
    const filters = { ...filtersOf(view), state };
    const read = async (after) => {
      const { sagas, next } = await call('filter', { ...filters, after, limit: PAGE_SIZE + 1 });
      return { entries: sagas, next };
    };
    return firstPage(read, after, isLatest, ({ id }) => id);
  }
  const read = async (after) => ({ entries: await call('list', { state, after, limit: PAGE_SIZE + 1 }) });
  return firstPage(read, after, isLatest);
}

/**
 * Each read asks for more entries than a page holds, which shows whether another page follows. The
 * server scans a bounded part of the index per call, so an answer can be empty and not the last.
 */
async function firstPage(read, after, isLatest, cursorOf = (entry) => entry) {
  for (;;) {
    const { entries, next } = await read(after);
    if (entries.length > PAGE_SIZE) return { entries: entries.slice(0, PAGE_SIZE), next: cursorOf(entries[PAGE_SIZE - 1]) };
    if (entries.length > 0 || !next || !isLatest()) return { entries, next };
    after = next;
  }
}

/** The scan could reach the saga with exactly this id on any page, so it is looked up apart. */
async function search(text, after, isLatest) {
  const exact = after === undefined ? await lookUp(text) : [];
  const read = async (after) => {
    // One further entry makes up for the exact one, which is dropped.
    const { entries, next } = await call('search', { text, after, limit: PAGE_SIZE + 2 });
    return { entries: [...exact, ...entries.filter(({ id }) => id !== text)], next };
  };
  return firstPage(read, after, isLatest);
}

async function lookUp(id) {
  // An id comes before all others that begin with it.
  const { sagas } = await call('filter', { prefix: id, limit: 1 }).catch((error) => {
    // A user's own index may be unable to list ids. The scan works without that.
    if (error.status === 400) return { sagas: [] };
    throw error;
  });
  return sagas.filter((saga) => saga.id === id);
}

/**
 * What each shown row says below its id, by its keyOf. A summary costs a replay, so it is read when
 * its row appears. Only that of a saga which is making progress is read again, with the counts.
 */
const summaries = new Map();
const outdated = new Set();
const keyOf = ({ id, state }) => state + ' ' + id;

async function readSummaries(entries, isLatest) {
  const shown = new Set(entries.map(keyOf));
  for (const key of summaries.keys()) if (!shown.has(key)) summaries.delete(key);
  for (const key of outdated) if (!shown.has(key)) outdated.delete(key);
  // One at a time, so that the page takes little from the worker that serves it.
  for (const entry of entries) {
    const key = keyOf(entry);
    if (!isLatest()) return;
    if (summaries.has(key) && !outdated.has(key)) continue;
    summaries.set(key, summaryOf(await call('show', { id: entry.id }).catch(unlessReplayFails)));
    outdated.delete(key);
  }
}

function summaryOf(status) {
  if (status instanceof Error) return { reason: status.message };
  const { saga, state, ending, startedAtMs, priorityMs, parked } = status;
  const reasons = parked.map(({ step, error }) => (step ? nameOf(step) + ': ' : '') + error.message);
  const progress = ending ? '' : progressOf(status);
  const isMoving = state === 'ready' || (state !== 'parked' && progress !== '');
  sagaNames.add(saga);
  return { saga, ending, startedAtMs, priorityMs, progress, isMoving, reason: reasons.join('; ') };
}

/** The age has whole minutes, so that the list is rarely redrawn. */
function rowOf(entry) {
  const { id, state, ending, saga, startedAtMs, priorityMs, progress, reason } = { ...entry, ...summaries.get(keyOf(entry)) };
  const minutes = Math.floor((Date.now() - startedAtMs) / 60000);
  const age = minutes < 1 ? 'under a minute' : minutes < 2 ? '1 min' : span(minutes * 60000);
  const priority = priorityMs ? 'priority: ' + priorityOf(priorityMs) : '';
  const summary = saga && saga + ', began ' + age + ' ago';
  const due = (state === 'asleep' || state === 'waiting') && entry.atMs > 0 ? 'until ' + time(entry.atMs) : '';
  return { id, state: ending ?? state, summary, priority, progress: [due, progress].filter(Boolean).join('; '), reason };
}

function drawStates() {
  const isSearching = view.search.trim() !== '';
  for (const name of ['saga', 'prefix', 'tenant']) byId(name).disabled = isSearching;
  // The counts are those of all sagas, and would contradict a filtered list.
  const shown = isFiltered() ? {} : counts;
  draw('states', [view.state, shown, isSearching], () =>
    [...STATES, 'all'].map((state) => {
      const onclick = () => {
        byId('search').value = '';
        changeView({ state, search: '' });
        countedAt = 0;
        turnTo([undefined]);
      };
      const { count, more } = shown[state] ?? {};
      const number = count === undefined ? '' : count.toLocaleString('en') + (more ? '+' : '');
      const button = el('button', { name: state, onclick }, state + ' ', el('b', { textContent: number }));
      button.ariaPressed = state === view.state && !isSearching;
      return button;
    }),
  );
}

function drawRows(entries) {
  const rows = entries.map(rowOf);
  const line = (className, text) => (text ? el('small', { className, textContent: text, title: text }) : undefined);
  draw('sagas', [rows, view.id], () =>
    rows.map(({ id, state, summary, priority, progress, reason }) => {
      const lines = [line('summary', summary), line('priority', priority), line('progress', progress), line('reason', reason)];
      const button = el('button', { name: id, onclick: () => choose(id) }, el('b', { textContent: id }), badge(state), ...lines);
      if (id === view.id) button.ariaCurrent = 'true';
      return el('li', {}, button);
    }),
  );
  draw('names', [...sagaNames], () => [...sagaNames].map((value) => el('option', { value })));
  byId('none').hidden = entries.length > 0;
  const noMatch = view.search.trim() || isFiltered() ? 'No saga matches.' : 'None.';
  byId('none').textContent = cursors.length > 1 ? 'There are no more.' : noMatch;
  byId('previous').disabled = cursors.length === 1;
  byId('next').disabled = !nextCursor;
  byId('page').textContent = 'Page ' + cursors.length;
}

function turnTo(pages) {
  cursors = pages;
  nextCursor = undefined;
  changeView({});
  // The former rows would pass for the answer.
  draw('sagas', 'searching', () => []);
  byId('none').hidden = false;
  byId('none').textContent = 'Searching…';
  refresh();
}

for (const name of INPUTS) {
  byId(name).oninput = () => {
    changeView({ [name]: byId(name).value });
    turnTo([undefined]);
  };
}
byId('previous').onclick = () => turnTo(cursors.slice(0, Math.max(1, cursors.length - 1)));
byId('next').onclick = () => nextCursor && turnTo([...cursors, nextCursor]);`;
