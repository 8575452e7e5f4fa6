/**
 * Makes a script call take effect once, although the client sends it twice.
 *
 * When a connection breaks, ioredis and the Sentinel client of node-redis reconnect, and resend the
 * commands that have no reply yet. The server may have run them. A request that costs 60 of 100 would
 * be allowed by the first run, and denied by the second, and its caller would learn only of the denial.
 *
 * So a call that writes leaves a *receipt*: a key with the call's serial number and its reply. A call
 * that finds its own number there returns that reply, and changes nothing. Once a reply has arrived,
 * the call cannot be resent, and a later call reuses the receipt's name. A single server therefore
 * holds about one receipt for each concurrent call. In a cluster, a receipt must be in the hash slot
 * of its call, so each key has receipts of its own.
 */
import { secureRandom } from '@ds/clock/internal';

/** A call that is resent later than this is applied again. */
const KEPT_MS = 60_000;

/**
 * Ends the script if the call has a receipt. `receipt` is the end of the receipt's key, or empty for a
 * client that never resends. The start comes from the first key, and so has the client's key prefix.
 */
export const RETURN_IF_RESENT = `
if receipt ~= '' then
  local isPerKey = sub(receipt, 1, 1) == ':'
  receipt = (isPerKey and keys[1] or string.match(keys[1], '^.-ratelimit:[^{]*')) .. receipt
  local stored = pcall('MGET', receipt)[1]
  if stored then
    local storedSerial, storedReplies = cmsgpack.unpack(stored)
    if storedSerial == serial then return storedReplies end
  end
end`;

/** The counts are written already, so a receipt that cannot be stored must not fail the call. */
export const STORE_RECEIPT: string = `
if hasWritten and receipt ~= '' then
  pcall('PSETEX', receipt, '${KEPT_MS}', cmsgpack.pack(serial, replies))
end`;

/**
 * Only three clients are known to reject an unanswered command instead: the single client, the pool and
 * the cluster client of node-redis. Each name below belongs to one of them.
 */
export function mayResend(client: object): boolean {
  return !['isPubSubActive', 'totalClients', 'getSlotMaster'].some((name) => name in client);
}

export interface Receipt {
  readonly name: string;
  readonly serial: number;
}

export class Receipts {
  readonly #freeNames: string[] = [];
  #serial = 0;

  take(): Receipt {
    this.#serial += 1;
    return { name: this.#freeNames.pop() ?? randomName(), serial: this.#serial };
  }

  /** Only for a call that was answered. One that has failed may still be in the client's queue. */
  reuse({ name }: Receipt): void {
    this.#freeNames.push(name);
  }
}

/** 64 bits, so that no two processes choose the same name. */
function randomName(): string {
  const part = (): string => (secureRandom() * 2 ** 32).toString(16).padStart(8, '0');
  return `r:${part()}${part()}`;
}
