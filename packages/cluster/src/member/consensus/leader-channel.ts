/**
 * Runs calls on the leader. The leader runs its own directly, and a follower forwards them as
 * requests on a channel. While the leader is unknown or has changed, a call waits and is retried.
 *
 * Invariant: a call is repeated only if it is known to have had no effect, or is idempotent.
 */
import { eitherSignal } from '@ds/internal';
import { RaftError } from '@ds/raft';
import { LeaderRouter, type RoutedCall } from '@ds/raft/internal';
import { type RequestContext, Requests } from '@ds/transport';
import type { RequestsOptions } from '@ds/transport/internal';
import type { CoreParts } from './open-core.ts';

export interface LeaderProtocol<Request, Response>
  extends Omit<RequestsOptions<Request, Response>, 'transport' | 'clock' | 'random'> {
  /** Answers a forwarded request. It must not forward it again, even if this member is deposed. */
  readonly respond: (
    request: Request,
    context: RequestContext,
    from?: string,
  ) => Response | Promise<Response>;
  /** Only for idempotent calls: whether to retry after `error`, even if the outcome is unknown. */
  readonly isTransient?: ((error: unknown) => boolean) | undefined;
  /** Converts the error that rejects a call. @default the error itself */
  readonly translateError?: ((error: unknown) => unknown) | undefined;
}

export interface ChannelCall<Result> extends RoutedCall<Result> {
  /** The deadline on the monotonic clock. @default 60 seconds for each attempt */
  readonly endsMs?: number | undefined;
  /** Cancels the forwarded request. */
  readonly signal?: AbortSignal | undefined;
}

/** One attempt may include transferring the whole state to a new node. */
const ATTEMPT_MS = 60_000;

export class LeaderChannel<Request, Response> {
  /** Knows the leader, and schedules retries. */
  readonly router: LeaderRouter;
  /** The channel itself, for a request to a given member. */
  readonly requests: Requests<Request, Response>;
  /** The number of attempts that were sent to another member. */
  forwarded = 0;
  readonly #parts: CoreParts;
  readonly #isIdempotent: boolean;

  constructor(parts: CoreParts, protocol: LeaderProtocol<Request, Response>) {
    const { node, transport, clock, random } = parts;
    const { respond, isTransient, translateError, ...channel } = protocol;
    this.#parts = parts;
    this.#isIdempotent = isTransient !== undefined;
    this.router = new LeaderRouter({ node, clock, isRetryable: isTransient, translateError });
    this.requests = new Requests({ ...channel, transport, clock, random });
    this.requests.serve((from, request, context) => respond(request, context, from));
  }

  /**
   * Settles `call` with the outcome of `local` on the leader. A follower sends `request` instead,
   * and `resultOf` returns the result in the response or throws the failure that it reports.
   */
  route<Result>(
    call: ChannelCall<Result>,
    local: () => Promise<Result>,
    request: Request,
    resultOf: (response: Response, leader: string) => Result,
  ): void {
    this.router.route(call, local, async (leader) => {
      const { endsMs } = call;
      const timeoutMs =
        endsMs === undefined ? ATTEMPT_MS : Math.max(1, endsMs - this.#parts.clock.monotonic());
      const send = (signal: AbortSignal | undefined): Promise<Response> =>
        this.requests.request(leader, request, { timeoutMs, signal });
      this.forwarded += 1;
      const sent = this.#isIdempotent
        ? this.#untilDeposed(leader, call.signal, send)
        : send(call.signal);
      return resultOf(await sent, leader);
    });
  }

  close(): void {
    this.router.close();
    this.requests.close();
  }

  /**
   * Ends the attempt when another leader is elected. A leader that stops or hangs while its
   * transport stays connected would otherwise hold the call until its timeout.
   */
  async #untilDeposed(
    leader: string,
    caller: AbortSignal | undefined,
    send: (signal: AbortSignal) => Promise<Response>,
  ): Promise<Response> {
    const { node } = this.#parts;
    const { term } = node.status();
    const deposed = new AbortController();
    const unsubscribe = node.onChange((status) => {
      if (status.leader === undefined || status.term === term) return;
      deposed.abort(new RaftError('RAFT_UNCERTAIN', `'${leader}' was deposed before it responded`));
    });
    try {
      return await send(eitherSignal(caller, deposed.signal));
    } finally {
      unsubscribe();
    }
  }
}
