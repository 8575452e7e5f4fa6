/** `Document` rereads only what has changed. No user can tell that from the full reads of 0.9.0. */
import { ok, strictEqual } from 'node:assert';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { simulation } from '@ds/sim/vitest';
import { beforeAll, describe } from 'vitest';
// @boundaries-ignore the package's own property test runs the same histories
import {
  history,
  partsOf,
  type Turn,
} from '../../../../packages/crdt/test/document/everything-read.ts';
import { bundle, copyRelease, hasRelease } from './bundle.ts';
import * as current from './released-document.ts';

/** Without this fix, reading `paths` of 0.9.0 never returns in some histories. */
function fixCrossedMoves(checkout: string): void {
  const file = join(checkout, 'packages/crdt/src/document/state.ts');
  const line = 'const before = item.place;';
  const fix = 'item.container = item.winner?.list ?? item.container;';
  writeFileSync(file, readFileSync(file, 'utf8').replace(line, line + fix));
}

const shown = ({ document, paths, results }: Turn) =>
  JSON.stringify([document.value, paths, results]);

describe.skipIf(!hasRelease('0.9.0') && process.env.CI !== 'true')('a document', () => {
  let released: typeof current;

  beforeAll(async () => {
    const work = mkdtempSync(join(tmpdir(), 'ds-documents-'));
    const checkout = join(work, 'checkout');
    const file = join(work, 'document.mjs');
    copyRelease('0.9.0', checkout);
    fixCrossedMoves(checkout);
    await bundle(join(import.meta.dirname, 'released-document.ts'), checkout, file);
    released = await import(pathToFileURL(file).href);
    return () => rmSync(work, { recursive: true, force: true });
  });

  simulation(
    'has the values, key order, identities, paths, errors and updates of 0.9.0',
    { seeds: 200 },
    async (seed) => {
      const expected = history(released, seed);
      const seen = new WeakSet();
      for (const step of history(current, seed)) {
        const old = expected.next().value!;
        strictEqual(shown(step), shown(old));

        const oldParts = partsOf(old.document.value);
        for (const [index, { path, value }] of partsOf(step.document.value).entries()) {
          if (typeof value !== 'object' || value === null) continue;
          const oldValue = oldParts[index]!.value as object;
          // A span of a rich text also keeps its identity when its index changes, unlike in 0.9.0.
          const isKeptSpan = path[0] === 'essay' && path.length > 1 && seen.has(value);
          ok(isKeptSpan || seen.has(value) === seen.has(oldValue), `the identity of ${path}`);
          ok(Object.isFrozen(value));
          seen.add(value).add(oldValue);
        }
      }
    },
  );
});
