/** The B+tree without tables: the program maintains the same indexes in keys of its own. */
import { openBtree } from '@ds/storage-btree';
import { PAGE, runTables, type User } from './workload.ts';

await runTables({
  name: 'the B+tree by hand',
  version: 'workspace',
  configuration: 'durable: false',
  async open(path) {
    const db = await openBtree(path, { durable: false });
    const byId = (id: unknown): User => db.get(['user', id as number]) as User;
    return {
      putAll: (all) =>
        db.transact((tx) => {
          for (const user of all) {
            const { id, email, team, joinedAt } = user;
            const former = tx.get(['user', id]) as User | undefined;
            if (former?.email !== email) {
              if (tx.has(['email', email])) throw new Error('the email is taken');
              if (former !== undefined) tx.delete(['email', former.email]);
              tx.put(['email', email], id);
            }
            if (former !== undefined) tx.delete(['team', former.team, former.joinedAt, id]);
            tx.put(['team', team, joinedAt, id], id);
            tx.put(['user', id], user);
          }
        }),
      byId,
      byEmail: (email) => byId(db.get(['email', email])),
      byTeam: (team) =>
        Array.from(db.range({ prefix: ['team', team], limit: PAGE }), ({ value }) => byId(value)),
      close: () => db.close(),
    };
  },
});
