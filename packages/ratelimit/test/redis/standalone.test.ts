// @boundaries-ignore the cache's tests know how to start Redis deployments
import { startStandalone } from '../../../cache/test/redis/deployments.ts';
import { deploymentSuite } from './deployment-suite.ts';

deploymentSuite('standalone', startStandalone);
