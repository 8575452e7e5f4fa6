/** Node's own SQLite, with a column for each field, and prepared statements. */
import { PAGE, runTables, type User } from './workload.ts';

const { DatabaseSync } = process.getBuiltinModule('node:sqlite');

function open(path: string): InstanceType<typeof DatabaseSync> {
  const db = new DatabaseSync(path);
  db.exec(`
    pragma journal_mode = wal;
    pragma synchronous = normal;
    create table if not exists users (
      id integer primary key, email text unique, team text, joinedAt real, name text, note text);
    create index if not exists byTeam on users (team, joinedAt)`);
  return db;
}

await runTables({
  name: 'node:sqlite',
  version: process.versions.sqlite ?? process.version,
  configuration: 'journal_mode wal, synchronous normal',
  open(path) {
    const db = open(path);
    const put = db.prepare(`
      insert into users values (?, ?, ?, ?, ?, ?) on conflict (id) do update set
        email = excluded.email, team = excluded.team, joinedAt = excluded.joinedAt,
        name = excluded.name, note = excluded.note`);
    const byId = db.prepare('select * from users where id = ?');
    const byEmail = db.prepare('select * from users where email = ?');
    const byTeam = db.prepare(`select * from users where team = ? order by joinedAt limit ${PAGE}`);
    return {
      putAll(all) {
        db.exec('begin');
        for (const { id, email, team, joinedAt, name, note } of all) {
          put.run(id, email, team, joinedAt, name, note);
        }
        db.exec('commit');
      },
      byId: (id) => byId.get(id) as unknown as User,
      byEmail: (email) => byEmail.get(email) as unknown as User,
      byTeam: (team) => byTeam.all(team) as unknown as User[],
      close: () => db.close(),
    };
  },
  addIndex(path) {
    using db = open(path);
    db.exec('create index byName on users (name)');
  },
});
