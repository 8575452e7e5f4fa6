import { once } from 'node:events';
import { openRaftMember, RaftError } from '@ds/raft';
import { table } from '@ds/storage';
import { openLsmStore } from '@ds/storage-lsm';
import { MemoryNetwork } from '@ds/transport/memory';
import express from 'express';

type Account = { id: string; email: string };

await using db = await openRaftMember({
  members: ['a'],
  bootstrap: true,
  transport: new MemoryNetwork().join('a'),
  directory: 'first',
  openStore: openLsmStore,
  tables: { accounts: table<Account>({ key: 'id', unique: ['email'] }) },
  commands: { register: (db, account: Account) => db.accounts.put(account) },
});

const app = express().post('/accounts', express.urlencoded(), async (request, response) => {
  try {
    await db.propose(['register', { id: crypto.randomUUID(), email: String(request.body.email) }]);
    response.send('registered\n');
  } catch (error) {
    if (!(error instanceof RaftError && error.refusalCode)) throw error;
    response.status(409).send(`${error.refusalCode}\n`);
  }
});

await using _server = app.listen(3000, '127.0.0.1');
await once(process, 'SIGTERM');
