/**
 * One member process. Its arguments are its id, its directory, `bootstrap` or `join`, and the port at
 * which it gives the answer to a query of its own. A client's query would go to the leader.
 */
import { createServer } from 'node:http';
import { openRaftMember, type RaftMember, type RaftStatus } from '@ds/raft';
import { openLsm } from '@ds/storage-lsm';
import connect from './connect.ts';
import type { Row } from './workload.ts';

export type Answer = Pick<RaftStatus, 'self' | 'term'>;
export type Member = RaftMember<Row[], void, void, Answer>;

const member: Member = await openRaftMember<string, Row[], void, void, Answer>({
  bootstrap: process.argv[4] === 'bootstrap',
  ...(await connect(process.argv[2])),
  directory: process.argv[3]!,
  openStore: ({ directory, fileSystem }) => openLsm(directory, { fileSystem }),
  execute(transaction, rows) {
    for (const [key, value] of rows) transaction.put(key, value);
  },
  query: () => ({ self: member.self, term: member.status().term }),
});

createServer(async (_, response) => {
  response.end(JSON.stringify(await member.query()));
}).listen(Number(process.argv[5]), '127.0.0.1');
