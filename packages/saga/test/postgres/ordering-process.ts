/**
 * Stores an order and starts its saga in one transaction, and kills itself around the commit.
 * Arguments: socket directory, the order's id, and the moment: `before`, `during` or `after`.
 */
import pg from 'pg';
import { openPostgresSagas } from '../../src/postgres.ts';

const [host, id, moment] = process.argv.slice(2);

async function order(): Promise<void> {
  const pool = new pg.Pool({ host, user: 'postgres' });
  const sagas = await openPostgresSagas({ pool, sagas: [], timeoutMs: 30_000 });
  const transaction = await pool.connect();
  await transaction.query('BEGIN');
  await transaction.query('INSERT INTO orders VALUES ($1)', [id]);
  await sagas.startByName('order', id!, 'tea', { transaction });
  await sagas.signal(id!, 'paid', 7, { transaction });
  const committing = moment === 'before' ? undefined : transaction.query('COMMIT');
  if (moment === 'after') await committing;
  process.kill(process.pid, 'SIGKILL');
}

void order();
