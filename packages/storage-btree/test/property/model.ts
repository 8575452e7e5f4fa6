/** Reference model of a store: a sorted array that each batch replaces. */
import type { Batch, Entry } from '@ds/storage';
import { compareBytes, withinBounds } from '@ds/storage/internal';

export class Model {
  readonly entries: readonly Entry[];

  constructor(entries: readonly Entry[] = []) {
    this.entries = entries;
  }

  with(batch: Batch): Model {
    let entries = [...this.entries];
    for (const operation of batch) {
      if (operation.type === 'deleteRange') {
        entries = entries.filter(({ key }) => !withinBounds(key, operation));
        continue;
      }
      const { key } = operation;
      const index = entries.findIndex((entry) => compareBytes(entry.key, key) >= 0);
      const at = index < 0 ? entries.length : index;
      const found = entries[at];
      const replaces = found !== undefined && compareBytes(found.key, key) === 0 ? 1 : 0;
      const added = operation.type === 'put' ? [{ key, value: operation.value.slice() }] : [];
      entries.splice(at, replaces, ...added);
    }
    return new Model(entries);
  }
}
