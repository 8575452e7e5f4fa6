/** A cluster member that tells the versions of streams in its own replica. It is bundled against a release. */
import { openCluster } from '@ds/cluster';

const cluster = await openCluster({ ...JSON.parse(process.argv[2]!), onProblem: () => {} });
process.on('disconnect', () => process.exit(1));
process.on('message', async (streams: string[]) => {
  process.send!(await Promise.all(streams.map((stream) => cluster.journal.head(stream))));
});
process.send!('open');
