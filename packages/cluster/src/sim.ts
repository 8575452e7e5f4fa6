/** Members that run in the deterministic simulator `@ds/sim`, for testing an application. */
export {
  openSimulatedMember,
  type SimulatedEnvironment,
  type SimulatedMemberOptions,
} from './api/embedded/simulated-member.ts';
