import { deepStrictEqual, strictEqual } from 'node:assert';
import { simulation } from '@ds/sim/vitest';
import * as library from '../../src/document.ts';
import { history, partsOf, schemaOf } from './everything-read.ts';
import { unreportedChange } from './unreported-change.ts';

const schema = schemaOf(library);

simulation(
  'every read equals that of a fresh copy, and paths cover every change',
  { seeds: 200 },
  async (seed) => {
    const empty = new library.Document({ replica: 9, schema }).value;
    const lastValues = new Map();
    for (const { document, paths } of history(library, seed)) {
      const copy = new library.Document({ replica: 9, schema });
      copy.apply(document.updateSince());

      // `valueAt` comes first, while the cached values around each part are still stale.
      const parts = partsOf(copy.value).filter((_, index) => (index + seed) % 3 === 0);
      const read = parts.map(({ path }) => document.valueAt(path));
      const { value } = document;
      strictEqual(JSON.stringify(value), JSON.stringify(copy.value));
      for (const [index, { path }] of parts.entries()) {
        strictEqual(
          read[index],
          path.reduce((part, key) => Object(part)[key], value),
          `${path}`,
        );
      }

      const keysIn = (each: typeof copy) => each.value.todos.map((todo) => each.keyOf(todo));
      deepStrictEqual(keysIn(document), keysIn(copy));
      document.change(({ cart, tags }) => {
        const keys = Object.keys(value.cart).sort();
        deepStrictEqual(
          [cart.size, cart.keys(), tags.size],
          [keys.length, keys, value.tags.length],
        );
      });

      const reported = new Set(paths.map((path) => JSON.stringify(path)));
      strictEqual(unreportedChange(lastValues.get(document) ?? empty, value, reported), undefined);
      lastValues.set(document, value);
    }
  },
);
