/** Members that run in the deterministic simulator `@ds/sim`, for testing an application. */
export {
  openSimulatedMember,
  type SimulatedEnvironment,
  type SimulatedMemberOptions,
} from './member/simulated-member.ts';
