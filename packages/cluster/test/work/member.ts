/** A member in a process of its own. A message from its parent reshards the store. */
import { openCluster } from '../../src/index.ts';

const options = JSON.parse(process.argv[2]!);
const member = await openCluster({
  ...options,
  bootstrap: true,
  electionTimeoutMs: 400,
  onProblem() {},
});
process.on('disconnect', () => process.exit());
process.on('message', async (shards: number) => {
  await member.stores.alter('shop', { shards });
  process.send!('resharded');
});
