// @boundaries-ignore the cache's tests know how to start Redis deployments
import { startCluster, startSentinel } from '../../../cache/test/redis/deployments.ts';
import { deploymentSuite } from './deployment-suite.ts';

deploymentSuite('sentinel', startSentinel);
deploymentSuite('cluster', startCluster);
