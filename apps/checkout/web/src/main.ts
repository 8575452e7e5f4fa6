/** Renders the state of the shop twice a second. */
import './page.css';
import type { OrderProgress, ViewModel } from '../../src/demo/view-model.ts';

const EVERY_MS = 500;
/** The steps of the checkout saga, in the order of the table's columns, with their short titles. */
const STEPS = {
  order: 'Place',
  goods: 'Reserve',
  money: 'Charge',
  parcel: 'Ship',
  done: 'Complete',
};
const STEP_LABELS: Readonly<Record<string, string>> = { ended: 'done', undone: 'compensated' };
const DUTIES: Readonly<Record<string, string>> = {
  orders: 'keeps the order book',
  goods: 'reserves stock',
  money: 'charges customers',
  parcels: 'ships',
  coordinator: 'runs the sagas',
};

const at = (id: string): HTMLElement => document.getElementById(id)!;

function make<Name extends keyof HTMLElementTagNameMap>(
  name: Name,
  properties: Partial<HTMLElementTagNameMap[Name]> = {},
  ...children: (Node | string)[]
): HTMLElementTagNameMap[Name] {
  const element = Object.assign(document.createElement(name), properties);
  element.append(...children);
  return element;
}

const euros = (cents: number): string =>
  `${(cents / 100).toLocaleString('en', { maximumFractionDigits: 0 })} €`;

function show(picture: ViewModel): void {
  const { orders, unfinished, money, isBalanced, operatorPage, token } = picture;
  at('title').textContent = headline(picture);
  at('title').className = isBalanced ? '' : 'broken';
  showProcesses(picture);
  showOrders('latest', picture.latest, 'Waiting for the coordinator to report…');
  showOrders(
    'compensated',
    picture.compensated,
    'None yet. Kill the money process several times in a row to cause one.',
  );
  showSales(picture);
  showShelves(picture);
  at('money').textContent =
    `Customers have ${euros(money.customers)}, the shop ${euros(money.shop)}. ` +
    (isBalanced ? 'The total is unchanged.' : 'THE TOTAL HAS CHANGED');
  at('under').textContent = `${unfinished} of ${orders} orders are in progress`;
  (at('sagas') as HTMLAnchorElement).href = `${operatorPage}?state=all#${token}`;
  showParked(picture);
}

function showParked({ parked, operatorPage, token }: ViewModel): void {
  const link = at('resolve') as HTMLAnchorElement;
  setText(at('parked'), parked ? `${parked} is parked` : 'The next order is about to be parked');
  setText(at('token'), token);
  link.hidden = parked === undefined;
  if (parked === undefined) return;
  setText(link, `Resolve ${parked}`);
  link.href = `${operatorPage}?id=${encodeURIComponent(parked)}#${token}`;
}

/** Leaves unchanged text alone, so that the visitor can select and copy it. */
function setText(element: HTMLElement, text: string): void {
  if (element.textContent !== text) element.textContent = text;
}

function headline({ processes, orders, isBalanced }: ViewModel): string {
  if (!isBalanced) return 'The books do not balance';
  const dead = processes.filter(({ isRunning }) => !isRunning).map(({ name }) => name);
  if (dead.length === 0) return `${orders} orders, and every cent is accounted for`;
  return `Down: ${dead.join(' and ')}. Orders wait and retry, and the books still balance`;
}

/** Reuses the buttons, so that a click is not lost between two renders. */
function showProcesses({ processes }: ViewModel): void {
  processes.forEach(({ name, isRunning, deaths }, index) => {
    const kill = (): void => void fetch(`kill/${name}`, { method: 'POST' });
    const button =
      at('processes').children[index] ??
      at('processes').appendChild(make('button', { onclick: kill }));
    button.className = isRunning ? '' : 'dead';
    button.setAttribute('title', `Kill ${name}`);
    if (button.children.length === 0) {
      button.append(make('b', {}, name), make('small', {}, DUTIES[name] ?? ''), make('small'));
    }
    const history = deaths === 0 ? 'never killed' : `killed ${deaths}×`;
    button.lastElementChild!.textContent = isRunning ? `running, ${history}` : 'restarting…';
  });
}

function showOrders(id: string, orders: readonly OrderProgress[], whenEmpty: string): void {
  const empty = make('tr', {}, make('td', { colSpan: 7, className: 'empty' }, whenEmpty));
  at(id).replaceChildren(...(orders.length > 0 ? orders.toReversed().map(orderRow) : [empty]));
}

function orderRow({ id, steps, direction, ending, cause }: OrderProgress): HTMLElement {
  const cells = Object.entries(STEPS).map(([name, title]) => {
    const state = steps[name] ?? '';
    const isUndoing = state === 'running' && direction === 'backward';
    const label = isUndoing ? 'compensating' : (STEP_LABELS[state] ?? state);
    const step = make('span', { className: `step ${state}` }, label);
    step.dataset.title = title;
    return make('td', {}, step);
  });
  const isParked = Object.values(steps).includes('parked');
  const outcome = cause?.message ?? ending ?? (isParked ? 'waits for an operator' : 'in progress');
  return make('tr', {}, make('td', {}, id), ...cells, make('td', { title: outcome }, outcome));
}

function showSales({ sales }: ViewModel): void {
  at('no-sales').hidden = sales.length > 0;
  const most = Math.max(1, ...sales.map(({ value }) => value));
  const bars = sales.map(({ key, value }) => {
    const bar = make('div', { title: `${key}: ${euros(value)}` });
    bar.style.height = `${(100 * value) / most}%`;
    return bar;
  });
  at('sales').replaceChildren(...bars);
  const labels = (texts: readonly string[]): HTMLElement[] =>
    texts.map((textContent) => make('small', { textContent }));
  at('sales-scale').replaceChildren(...labels([most, most / 2, 0].map(euros)));
  const days = new Set([sales.at(0)?.key ?? '', sales.at(-1)?.key ?? '']);
  at('sales-days').replaceChildren(...labels([...days]));
}

function showShelves({ shelves }: ViewModel): void {
  const { sold: _, ...left } = shelves;
  const full = Math.max(1, ...Object.values(left));
  const rows = Object.entries(left).map(([item, pieces]) => {
    const bar = make('i');
    bar.style.width = `${(100 * pieces) / full}%`;
    return make('div', { className: 'shelf' }, item, bar, make('b', {}, String(pieces)));
  });
  at('shelves').replaceChildren(...rows);
}

for (;;) {
  try {
    show((await (await fetch('picture')).json()) as ViewModel);
    document.body.classList.remove('closed');
  } catch {
    document.body.classList.add('closed');
    at('title').textContent = 'The shop is closed. Run the demo again to reopen it.';
  }
  await new Promise((resolve) => setTimeout(resolve, EVERY_MS));
}
