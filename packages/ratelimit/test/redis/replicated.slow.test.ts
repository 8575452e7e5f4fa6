import { startCluster, startSentinel } from '../../../cache/test/redis/deployments.ts';
import { deploymentSuite } from './deployment-suite.ts';

deploymentSuite('sentinel', startSentinel);
deploymentSuite('cluster', startCluster);
