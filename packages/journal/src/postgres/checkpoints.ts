/** Up to where followers have handled the journal. */
import { checkpointConflict } from '../errors.ts';
import type { CheckpointUpdate } from '../journal.ts';
import type { PostgresClient } from './client.ts';

/** Moves a checkpoint in a transaction that is open; the row stays locked until its end. */
export async function moveCheckpoint(
  client: PostgresClient,
  schema: string,
  follower: string,
  { from, to, category }: CheckpointUpdate,
): Promise<void> {
  const state = await client.query(`SELECT position FROM ${schema}.state`);
  const end = Number((state.rows[0] as { position: string }).position);
  if (to > end) throw new RangeError(`the journal ends at ${end}, got ${to}`);
  const { rows } = await client.query(
    `SELECT position FROM ${schema}.followers WHERE name = $1 FOR UPDATE`,
    [follower],
  );
  const [found] = rows as readonly { readonly position: string }[];
  const checkpoint = Number(found?.position ?? 0);
  if (checkpoint !== from) throw checkpointConflict(follower, from, checkpoint);
  if (to === 0) {
    await client.query(`DELETE FROM ${schema}.followers WHERE name = $1`, [follower]);
    return;
  }
  const moved = await client.query(
    found === undefined
      ? `INSERT INTO ${schema}.followers VALUES ($1, $2, $3) ON CONFLICT DO NOTHING RETURNING name`
      : `UPDATE ${schema}.followers SET position = $2, category = $3 WHERE name = $1 RETURNING name`,
    [follower, to, category ?? null],
  );
  // Somebody else has begun under its name at the same moment.
  if (moved.rows.length === 0) throw checkpointConflict(follower, from, to);
}
