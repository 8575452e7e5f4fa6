/** Consumer checkpoints in PostgreSQL. */
import { checkpointConflict } from '../errors.ts';
import type { CheckpointUpdate } from '../journal.ts';
import type { PostgresClient } from './client.ts';

/** Moves a checkpoint within an open transaction. The row stays locked until it ends. */
export async function moveCheckpoint(
  client: PostgresClient,
  schema: string,
  consumer: string,
  { from, to, category }: CheckpointUpdate,
): Promise<void> {
  const state = await client.query(`SELECT position FROM ${schema}.state`);
  const end = Number((state.rows[0] as { position: string }).position);
  if (to > end)
    throw new RangeError(
      `moveCheckpoint: to must be at most ${end}, where the journal ends, got ${to}`,
    );
  const { rows } = await client.query(
    `SELECT position FROM ${schema}.followers WHERE name = $1 FOR UPDATE`,
    [consumer],
  );
  const [found] = rows as readonly { readonly position: string }[];
  const checkpoint = Number(found?.position ?? 0);
  if (checkpoint !== from) throw checkpointConflict(consumer, from, checkpoint);
  // Even a move from 0 to 0 inserts the row, because a missing row cannot be locked.
  const moved = await client.query(
    found === undefined
      ? `INSERT INTO ${schema}.followers VALUES ($1, $2, $3) ON CONFLICT DO NOTHING RETURNING name`
      : `UPDATE ${schema}.followers SET position = $2, category = $3 WHERE name = $1 RETURNING name`,
    [consumer, to, category ?? null],
  );
  // Another consumer has concurrently registered the same name.
  if (moved.rows.length === 0) throw checkpointConflict(consumer, from, to);
  if (to === 0) await client.query(`DELETE FROM ${schema}.followers WHERE name = $1`, [consumer]);
}
