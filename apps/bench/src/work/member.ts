/** One member of the cluster under test. */
import { openCluster } from '@ds/cluster';

await openCluster({ ...JSON.parse(process.argv[2]!), onProblem() {} });
process.send!('ready');
process.on('disconnect', () => process.exit());
