/**
 * Hedged requests (Dean and Barroso, "The tail at scale"): if a backend has not answered after a
 * delay, another one is asked too, and the first good answer wins.
 *
 * A hung backend and a slow request look alike, so the earlier attempt is not cancelled. It runs
 * until it answers, times out or loses its caller, and a late response is discarded.
 */
import { discard, type ProxyRequest, type ProxyResponse } from '../http/exchange.ts';
import { affinityKey } from './affinity.ts';

/** The attempts overlap, so a repeated PUT or DELETE could undo the caller's next write. */
const SAFE = new Set(['GET', 'HEAD', 'OPTIONS']);
const TEMPORARY_REDIRECTS: readonly number[] = [302, 303, 307];

export function isHedgeable(request: ProxyRequest): boolean {
  const { method, body, upgrade } = request;
  return (
    SAFE.has(method) && Buffer.isBuffer(body) && !upgrade && affinityKey(request) === undefined
  );
}

/**
 * Whether this response might only mean that an earlier attempt of the same request has used up a
 * link that works once. Such a response must not win while that attempt is still running.
 */
function mayBeRefusal({ status }: ProxyResponse): boolean {
  return status >= 400 || TEMPORARY_REDIRECTS.includes(status);
}

/**
 * Runs `attempt`, and starts another each time `delayMs` passes without a response. Resolves with
 * the first response below 500, or else settles like the attempt that ends last. A response for
 * which `mayBeRefusal` is true starts no further attempt, and is used only after all earlier
 * attempts have failed.
 * @param mayHedge decides on each further attempt
 */
export function hedged(
  attempt: () => Promise<ProxyResponse>,
  mayHedge: () => boolean,
  delayMs: number,
): Promise<ProxyResponse> {
  return new Promise((resolve, reject) => {
    /** The numbers of the attempts that have not ended, in ascending order. */
    const running = new Set<number>();
    let started = 0;
    let best: { readonly number: number; readonly answer: ProxyResponse } | undefined;
    let isSettled = false;
    let timer: NodeJS.Timeout | undefined;
    const start = (): void => {
      const number = (started += 1);
      running.add(number);
      timer = setTimeout(hedge, delayMs);
      attempt().then(
        (answer) => end(number, answer),
        (error) => end(number, undefined, error),
      );
    };
    const hedge = (): void => {
      if (mayHedge()) start();
    };
    const isBest = (number: number, answer: ProxyResponse): boolean => {
      if (answer.status >= 500) return best === undefined && running.size === 0;
      return best === undefined || number < best.number || !mayBeRefusal(answer);
    };
    const end = (number: number, answer: ProxyResponse | undefined, error?: unknown): void => {
      running.delete(number);
      clearTimeout(timer);
      if (answer && !isSettled && isBest(number, answer)) {
        if (best) discard(best.answer);
        best = { number, answer };
      } else if (answer) discard(answer);
      const [earliest = Number.POSITIVE_INFINITY] = running;
      if (best) {
        isSettled ||= best.number < earliest || !mayBeRefusal(best.answer);
        if (isSettled) resolve(best.answer);
      } else if (running.size === 0) reject(error);
      else hedge();
    };
    start();
  });
}
