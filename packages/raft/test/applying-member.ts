/**
 * Opens a member as `openRaftMember` does, but also with `apply` alone for JSON commands. The ring is
 * such a member, and so is one of the previous release, which has written the logs that `apply` replays.
 */
import type { ObjectChange, RaftMember, RaftMemberOptions } from '../src/index.ts';
import { openMember } from '../src/member/api/open-member.ts';

interface ObjectOptions<State, Command, Result, Answer> {
  readonly initial: State;
  readonly apply?: (state: State, command: Command) => Result;
  readonly execute?: (state: State, command: Command) => Result;
  readonly query?: (state: State) => Answer;
}

export async function openApplyingMember<State extends object, Command, Result, Answer = State>(
  options: RaftMemberOptions & ObjectOptions<State, Command, Result, Answer>,
): Promise<RaftMember<Command, Result, void, Answer, ObjectChange>> {
  return (await openMember(options)).member as never;
}
