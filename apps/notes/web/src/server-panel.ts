/** Shows the servers and which one this page is on, with a button that kills it. */
import { PAGE, SERVERS_PATH, type ServersStatus } from '../../src/endpoints.ts';
import { page } from './connection.ts';
import { find } from './find.ts';

const REFRESH_MS = 1_000;
const UNKNOWN: ServersStatus = { areUp: [], own: null };

export class ServerPanel {
  readonly #list = find('.servers ul');
  readonly #kill = find<HTMLButtonElement>('.servers button');
  #status = UNKNOWN;

  constructor() {
    // The editor keeps the focus, so that the user can keep typing.
    this.#kill.addEventListener('mousedown', (event) => event.preventDefault());
    this.#kill.addEventListener('click', () => {
      const { areUp, own } = this.#status;
      if (own === null) return;
      this.#show({ areUp: areUp.with(own, false), own: null });
      fetch(`${SERVERS_PATH}/${own}/kill`, { method: 'POST' }).catch(() => this.#show(UNKNOWN));
    });
    setInterval(() => document.hidden || this.refresh(), REFRESH_MS);
  }

  async refresh(): Promise<void> {
    try {
      const response = await fetch(`${SERVERS_PATH}?${PAGE}=${page}`);
      this.#show(response.ok ? await response.json() : UNKNOWN);
    } catch {
      // The page is offline, which the status line says.
      this.#show(UNKNOWN);
    }
  }

  #show(status: ServersStatus): void {
    if (JSON.stringify(status) === JSON.stringify(this.#status)) return;
    this.#status = status;
    const { areUp, own } = status;
    find('.servers').hidden = areUp.length === 0;
    this.#kill.disabled = own === null;
    const items = areUp.map((isUp, index) => {
      const item = document.createElement('li');
      item.className = index === own ? 'own' : isUp ? 'up' : 'down';
      const state = index === own ? 'you are here' : isUp ? 'running' : 'restarting';
      item.textContent = `Server ${index + 1}: ${state}`;
      return item;
    });
    this.#list.replaceChildren(...items);
  }
}
