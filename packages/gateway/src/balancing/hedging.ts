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

export function isHedgeable(request: ProxyRequest): boolean {
  const { method, body, upgrade } = request;
  return (
    SAFE.has(method) && Buffer.isBuffer(body) && !upgrade && affinityKey(request) === undefined
  );
}

/**
 * Resolves with the first response below 500, or else settles like the attempt that ends last.
 * @param mayHedge decides on each further attempt
 */
export function hedged(
  attempt: () => Promise<ProxyResponse>,
  mayHedge: () => boolean,
  delayMs: number,
): Promise<ProxyResponse> {
  return new Promise((resolve, reject) => {
    let pending = 0;
    let isSettled = false;
    let timer: NodeJS.Timeout | undefined;
    const start = (): void => {
      pending += 1;
      timer = setTimeout(hedge, delayMs);
      attempt().then(
        (answer) => (settles(answer.status < 500) ? resolve(answer) : discard(answer)),
        (error) => settles(false) && reject(error),
      );
    };
    const hedge = (): void => {
      if (mayHedge()) start();
    };
    /** Notes the end of an attempt, and returns whether its result is the request's. */
    const settles = (isGood: boolean): boolean => {
      pending -= 1;
      if (isSettled) return false;
      clearTimeout(timer);
      isSettled = isGood || pending === 0;
      if (isSettled) return true;
      hedge();
      return false;
    };
    start();
  });
}
