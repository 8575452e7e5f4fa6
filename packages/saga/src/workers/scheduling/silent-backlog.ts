/**
 * The sagas of *silent* workers, in the order of their lines, for work-stealing.ts.
 *
 * A killed worker is taken over only after a lease, and the others steal its backlog meanwhile. They take a
 * live worker's newest sagas, because its oldest are running or about to. But no owner serves the front of a
 * dead worker's line, so the thief must begin there, and pass over the sagas that were running.
 */
import type { Position } from '../../core/rank.ts';
import {
  AFTER_ALL_LINES,
  AFTER_THROTTLE_LINES,
  positionOf,
  THROTTLE_LINE,
} from '../../store/run-index.ts';
import type { StoredLines } from '../lines/stored-lines.ts';
import { interleaved } from '../lines/tenant-lines.ts';

const LINES_PER_PAGE = 64;
const SAGAS_PER_PAGE = 256;

/** Yields the ids a page at a time. The lines of a page of names take turns until they have ended. */
export async function* idsInLineOrder<Tx>(
  lines: StoredLines<Tx>,
  owners: readonly string[],
): AsyncGenerator<string[], undefined> {
  for (let after = ''; ;) {
    const before = after < AFTER_THROTTLE_LINES ? THROTTLE_LINE : AFTER_ALL_LINES;
    const heads = await lines.heads({ after, before, limit: LINES_PER_PAGE }, owners);
    const names = heads.map(({ line }) => line);

    const cursors = new Map<string, Position | undefined>(names.map((name) => [name, undefined]));
    while (cursors.size > 0) {
      const limit = Math.ceil(SAGAS_PER_PAGE / cursors.size);
      const pages = [...cursors].map(async ([line, position]) => {
        const page = await lines.read({ line, after: position, limit }, owners);
        if (page.length === limit) cursors.set(line, positionOf(page.at(-1)!));
        else cursors.delete(line);
        return page.map(({ id }) => id);
      });
      const ids = interleaved(await Promise.all(pages));
      if (ids.length > 0) yield ids;
    }

    if (names.length === LINES_PER_PAGE) after = names.at(-1)!;
    else if (before === THROTTLE_LINE) after = AFTER_THROTTLE_LINES;
    else return;
  }
}
