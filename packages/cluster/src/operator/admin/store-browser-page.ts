/** The page of the store browser. It holds no data, and adds what it fetches as text nodes. */
import { pageOf } from '@ds/internal/operator-pages';
import { CARD_STYLE } from './status-page.ts';

const STYLE = `${CARD_STYLE}
#filter { display: flex; flex-wrap: wrap; align-items: end; gap: .5rem .75rem; margin-bottom: .75rem }
#filter[hidden], #result[hidden] { display: none }
#filter label { display: grid; min-width: 0; color: var(--muted); font-size: .85rem }
#filter label:last-of-type { flex: 1 1 12rem }
select, #search { width: 100%; height: 2.1rem; padding: .2rem .5rem; border: 1px solid var(--line); border-radius: .4rem; background: var(--card); color: CanvasText; font: 15px system-ui, sans-serif }
#filter button { height: 2.1rem }
table { table-layout: fixed }
th:first-child { width: 28% } th:nth-child(3) { width: 6rem } th:last-child { width: 11rem }
.data { font: .85rem/1.6 ui-monospace, monospace; white-space: pre-wrap; overflow-wrap: anywhere; unicode-bidi: isolate; max-height: 20rem; overflow-y: auto }
td button { padding: 0 .5rem; font-size: .8rem }
#pages { display: flex; align-items: center; gap: .75rem; margin: .75rem 0 0 }
@media (max-width: 40rem) {
  thead { display: none }
  tr { display: flex; flex-wrap: wrap; gap: 0 1rem; padding: .4rem 0; border-bottom: 1px solid var(--line) }
  td { padding: 0; border: 0 }
  td:nth-child(-n+2) { width: 100% }
  td:first-child .data { font-weight: 700 }
}`;

const BODY = `<nav><a href=".">Status</a><a href="queues">Queues</a><a href="sagas">Sagas</a></nav>
<form id="filter" hidden>
  <label>Store <select id="store"></select></label>
  <label>Order <select id="index"></select></label>
  <label>Starts with <input id="search" autocomplete="off" autocapitalize="off"></label>
  <button>Show</button>
</form>
<section id="result" class="card" hidden>
  <table><thead><tr><th>Key<th>Value<th>Size<th>TTL</thead><tbody id="entries"></tbody></table>
  <p id="pages"><button id="previous">Previous</button><button id="next">Next</button><span id="summary" class="muted"></span></p>
</section>`;

const SCRIPT = `
let stores;
/** The search that is shown, and the cursor of each page up to the next one. */
let filter, cursors, page;
let newest = 0;

const ask = (call) => post(JSON.stringify(call));

async function attempt(work) {
  try {
    await work();
    byId('problem').textContent = '';
  } catch (error) {
    byId('problem').textContent = error.message;
  }
}

/** Only lists the stores, so that entries do not move while they are read. */
async function refresh() {
  if (stores?.length > 0) return;
  await attempt(async () => {
    ({ stores } = await ask({ call: 'stores' }));
    if (stores.length === 0) throw new Error('There are no stores yet.');
    byId('store').replaceChildren(...stores.map(({ name }) => el('option', { value: name }, name)));
    byId('filter').hidden = false;
    await chooseStore();
  });
}

function chooseStore() {
  const { indexes } = stores[byId('store').selectedIndex];
  const options = indexes.map((name) => el('option', { value: name }, 'by index ' + name));
  byId('index').replaceChildren(el('option', { value: '' }, 'by key'), ...options);
  byId('search').value = '';
  return search();
}

function search() {
  const [store, index, search] = ['store', 'index', 'search'].map((id) => byId(id).value);
  filter = { store, index: index || undefined, search };
  cursors = [undefined];
  byId('result').hidden = true;
  return show(0);
}

async function show(number) {
  const [request, { store }] = [++newest, filter];
  const { entries, next } = await ask({ call: 'entries', ...filter, from: cursors[number] });
  if (request !== newest) return;
  page = number;
  cursors[page + 1] = next;
  byId('entries').replaceChildren(...entries.map((entry) => rowOf(store, entry)));
  byId('previous').disabled = page === 0;
  byId('next').disabled = next === undefined;
  byId('summary').textContent = entries.length === 0 ? 'No entries' : 'Page ' + (page + 1);
  byId('result').hidden = false;
}

function rowOf(store, entry) {
  const data = (text) => el('div', { className: 'data' }, text);
  const valuesOf = ({ values, isCut }) => [
    ...(values.length > 1 ? [el('small', {}, values.length + ' concurrent values')] : []),
    ...values.map((text) => data(isCut ? text + '…' : text)),
  ];
  const value = el('td', {}, ...valuesOf(entry));
  const expand = async () =>
    value.replaceChildren(...valuesOf(await ask({ call: 'value', store, from: entry.id })));
  if (entry.isCut) value.append(el('button', { onclick: () => attempt(expand) }, 'Show more'));
  const indexKey = entry.indexKey && el('div', { className: 'data muted' }, entry.indexKey);
  const expiry = entry.expiresAtMs === undefined ? '' : 'until ' + time(entry.expiresAtMs);
  return el('tr', {},
    el('td', {}, data(entry.key), indexKey),
    value,
    el('td', { className: 'muted' }, entry.bytes.toLocaleString() + ' B'),
    el('td', { className: 'muted' }, expiry));
}

byId('store').onchange = () => attempt(chooseStore);
byId('index').onchange = () => {
  byId('search').value = '';
  attempt(search);
};
byId('filter').onsubmit = (event) => {
  event.preventDefault();
  attempt(search);
};
byId('previous').onclick = () => attempt(() => show(page - 1));
byId('next').onclick = () => attempt(() => show(page + 1));`;

export const BROWSER_PAGE: string = /* @__PURE__ */ pageOf({
  title: 'Stores',
  style: STYLE,
  body: BODY,
  script: SCRIPT,
});
