/** One member process. Its argument is the options of `openCluster`, as JSON. */
import { openCluster } from '@ds/cluster';

await openCluster(JSON.parse(process.argv[2]!));
