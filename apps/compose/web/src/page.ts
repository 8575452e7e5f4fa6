/** Shows the node that runs in this tab's worker. The URL names the node, so a reload keeps it. */
import type { OrderRow } from '../../src/shop.ts';
import type { Command, Snapshot } from './messages.ts';

const NODES = ['a', 'b', 'c', 'd'];
const self = NODES.find((id) => id === new URLSearchParams(location.search).get('node')) ?? 'a';

const worker = new Worker(new URL('./worker.ts', import.meta.url), { type: 'module' });
const send = (command: Command): void => worker.postMessage(command);
const byId = (id: string): HTMLElement => document.getElementById(id)!;

function element<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  properties: Partial<HTMLElementTagNameMap[Tag]>,
  ...children: (Node | string)[]
): HTMLElement {
  const created = Object.assign(document.createElement(tag), properties);
  created.append(...children);
  return created;
}

function button(label: string, command: Command): HTMLElement {
  return element('button', { type: 'button', onclick: () => send(command) }, label);
}

function nodeCard(id: string, { up, ring, leader }: Snapshot): HTMLElement {
  const name = element('b', {}, id === self ? `${id} (this tab)` : id);
  if (id !== self && !up.includes(id)) {
    const link = element('a', { href: `?node=${id}`, target: '_blank' }, `Open ${id} in a new tab`);
    return element('div', { id: `node-${id}` }, name, 'not running', link);
  }
  const isInRing = ring?.includes(id) === true;
  const role =
    id === leader ? 'leader' : isInRing ? 'follower' : ring ? 'not in the ring' : 'waiting';
  // The shop keeps three nodes, so that it survives the loss of one.
  const canRetire = isInRing && id !== self && ring.length > 3;
  const actions = canRetire ? [button(`Retire ${id}`, { type: 'retire', id })] : [];
  const className = id === leader ? 'up leader' : 'up';
  return element('div', { id: `node-${id}`, className }, name, role, ...actions);
}

function orderRow({ id, state, reserve = '', ship = '' }: OrderRow): HTMLElement {
  const action = state === 'waiting' ? button('Pay', { type: 'pay', id }) : state;
  return element(
    'tr',
    { id },
    ...[id, action, reserve, ship].map((cell) => element('td', {}, cell)),
  );
}

/** Replaces only what has changed, so that a button does not vanish under a click. */
function show(parent: HTMLElement, children: readonly HTMLElement[]): void {
  const shown = [...parent.children];
  if (shown.length !== children.length) parent.replaceChildren(...children);
  for (const [i, child] of children.entries()) {
    if (!child.isConnected && !child.isEqualNode(shown[i]!)) shown[i]!.replaceWith(child);
  }
}

function render(snapshot: Snapshot): void {
  const { ring, leader, orders, placing, failure } = snapshot;
  const isServing = ring !== undefined && orders !== undefined;
  document.title = `Node ${self}${leader === self ? ', the leader' : ''}`;
  show(
    byId('nodes'),
    NODES.map((id) => nodeCard(id, snapshot)),
  );
  show(byId('orders'), (orders ?? []).map(orderRow));
  // It stays enabled without a ring. On a busy machine the ring lapses for moments, and a click in
  // such a moment would be dropped without a sign. An order simply waits for a majority.
  byId('order').toggleAttribute('disabled', orders === undefined);
  const progress = [
    placing > 0 ? `Placing ${placing === 1 ? 'an order' : `${placing} orders`}.` : '',
    isServing ? '' : 'Waiting for a majority. The first start needs a, b and c.',
  ];
  byId('status').textContent = failure ?? progress.join(' ').trim();
}

byId('self').textContent = self;
byId('order').onclick = () => send({ type: 'order' });
worker.onmessage = ({ data }) => render(data as Snapshot);
worker.onerror = ({ message }) => {
  byId('status').textContent = `The node has failed: ${message}`;
};
send({ type: 'start', self });
