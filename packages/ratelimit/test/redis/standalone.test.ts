import { startStandalone } from '../../../cache/test/redis/deployments.ts';
import { deploymentSuite } from './deployment-suite.ts';

deploymentSuite('standalone', startStandalone);
