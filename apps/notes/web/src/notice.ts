/** A notification banner with an optional action. */
import { find } from './find.ts';

export interface NoticeAction {
  readonly label: string;
  readonly run: () => void;
}

export class Notice {
  readonly #box = find('.notice');
  readonly #text = find('.notice p');
  readonly #act = find('.notice .act');

  constructor() {
    find('.notice .close').addEventListener('click', () => this.hide());
  }

  show(text: string, action?: NoticeAction): void {
    this.#text.textContent = text;
    this.#act.hidden = action === undefined;
    this.#act.textContent = action?.label ?? '';
    this.#act.onclick = action?.run ?? null;
    this.#box.hidden = false;
  }

  hide(): void {
    this.#box.hidden = true;
  }
}
