/** Requests from one member to another, each executed at most once. */
import { CallChannel, callDecoder, natural, positive, tuple } from '@ds/internal/calls';
import type { NodeId } from '@ds/transport';
import { measurePlain } from '@ds/transport/internal';
import type { Deadline, Member } from '../member/member.ts';
import { type Message, REQUEST, RESPONSE, type Request, type Response } from './messages.ts';

type Call = readonly [id: number, boot: number, request: Request];
type Result = readonly [id: number, response: Response];

const MAX_PENDING = 16_384;
const HANDSHAKE_INTERVAL_MS = 200;

export const RETRY = ['retry'] as const;
export const UNCERTAIN = ['uncertain'] as const;

export class Calls {
  readonly #member: Member<Message>;
  readonly #channel: CallChannel<Call, Result>;
  #lastId = 0;

  constructor(
    member: Member<Message>,
    serve: (from: NodeId, request: Request) => Promise<Response>,
  ) {
    const { transport, clock, random } = member;
    this.#member = member;
    this.#channel = new CallChannel<Call, Result>({
      transport,
      clock,
      random,
      name: `${member.name}/calls`,
      measure: measurePlain,
      decode: callDecoder(tuple(positive, natural, REQUEST), tuple(positive, RESPONSE)),
      identity: { protocol: 1, cluster: member.name },
      client: {
        maxPending: MAX_PENDING,
        tickMs: HANDSHAKE_INTERVAL_MS,
        errorOf: ({ wasSent }) => (wasSent ? UNCERTAIN : RETRY),
      },
      server: {
        async serve(from, [id, boot, request]) {
          try {
            return [id, member.admits(from, boot) ? await serve(from, request) : RETRY];
          } catch (error) {
            member.fail(error);
            return [id, UNCERTAIN];
          }
        },
        substitute: ([id]) => [id, UNCERTAIN],
      },
    });
    member.onStop(() => this.#channel.close());
  }

  /** Never rejects. Without a response: `RETRY` if the request was not sent, else `UNCERTAIN`. */
  call(to: NodeId, request: Request, limit: Deadline): Promise<Response> {
    const boot = this.#member.identity.bootOf(to);
    if (boot === undefined || limit.signal?.aborted) return Promise.resolve(RETRY);
    return this.#channel
      .call(to, [++this.#lastId, boot, request], limit.deadline, limit.signal)
      .then(
        ([, response]) => response,
        (failure: unknown) => (failure === RETRY ? RETRY : UNCERTAIN),
      );
  }
}
