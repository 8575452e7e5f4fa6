/**
 * Applies or refuses one committed request (requests.ts).
 *
 * The rule: the outcome is appended together with the request's receipt (store/request-receipts.ts), so
 * of all workers that try, only one records an outcome.
 *
 * Whatever the saga or its user code throws is a refusal, which is recorded and never retried. So is a
 * request that is too large or too deeply nested to be stored. Only a failure of the journal rejects,
 * and is retried by the caller.
 */
import { isError } from '@ds/internal';
import { type Journal, JournalError, type StreamWrite } from '@ds/journal';
import { type Accepted, type Receipt, Refusal } from '../../core/acceptance.ts';
import { recorded } from '../../core/failure-policy.ts';
import { SagaError } from '../../definition/errors.ts';
import {
  MAX_REFUSED,
  REFUSED,
  type RefusalReason,
  type SagaRequest,
  warnOfRefusal,
  withoutPayload,
} from '../../store/request-format.ts';
import { type LaneState, type RequestOutcome, receiptAfter } from '../../store/request-receipts.ts';

export interface DecisionOptions<Tx> {
  readonly journal: Journal<Tx>;
  /** Appends `receipt` with the events of the request, if it causes any. */
  apply(request: SagaRequest, receipt: Receipt): Promise<Accepted>;
  onError(error: unknown): void;
  report(problem: string): void;
}

/** A request whose turn has come in its lane. */
export interface DueRequest {
  readonly request: SagaRequest;
  readonly lane: LaneState;
  /** The position that the lane's next receipt records. */
  readonly position: number;
  /** Further writes that commit with the outcome. */
  readonly others: readonly StreamWrite[];
}

/** A signal has found no saga, or one that has ended. */
export type Miss = 'absent' | 'ended';

/**
 * @param mayWait whether a signal that finds no running saga is left undecided, instead of refused
 * @returns why it was left undecided, in which case nothing was appended
 */
export async function decideRequest<Tx>(
  options: DecisionOptions<Tx>,
  due: DueRequest,
  { mayWait }: { readonly mayWait: boolean },
): Promise<Miss | undefined> {
  const { request, lane, position, others } = due;
  const name = nameOf(request);
  const writes = ({ run, signalKey, message }: Accepted): StreamWrite[] => [
    receiptAfter(lane, position, { ...name, applied: { run, signalKey, message } }),
    ...others,
  ];

  try {
    if (Object(request).format !== 1) throw new TypeError('the request has an unknown format');
    const accepted = await options.apply(request, { stream: lane.stream, writes });
    // A repeated request changes nothing, so no append of its saga has carried the receipt.
    if (!accepted.hasEvents) await options.journal.append(writes(accepted));
  } catch (error) {
    if (!isRefusal(error)) throw error;
    const miss = mayWait && request.start === undefined ? missOf(error) : undefined;
    if (miss) return miss;

    await refuseRequest(options, due, error instanceof Refusal ? error.cause : error);
  }
  return undefined;
}

/** Records a refusal. The request is kept whole if it can be stored, and else without its payload. */
export async function refuseRequest<Tx>(
  options: DecisionOptions<Tx>,
  { request, lane, position, others }: DueRequest,
  cause: unknown,
): Promise<void> {
  const { journal, onError, report } = options;
  const refused = reasonOf(cause);
  const append = (kept: SagaRequest): Promise<unknown> => {
    const records = [{ type: 'refused', data: { request: kept, ...refused } }];
    const receipt = receiptAfter(lane, position, { ...nameOf(kept), refused });
    return journal.append([{ stream: REFUSED, records }, receipt, ...others]);
  };
  try {
    await append(request);
  } catch (error) {
    if (!isInvalid(error)) throw error;
    await append(withoutPayload(request));
  }

  onError(warnOfRefusal(report, refused.reason, cause));
  await journal.retain(REFUSED, { maxRecords: MAX_REFUSED });
}

/** Whether the request itself, or its saga, has caused the error. Repeating it would not help. */
function isRefusal(error: unknown): boolean {
  if (error instanceof SagaError) return error.code !== 'SAGA_CLOSED';
  if (error instanceof JournalError) return error.code === 'JOURNAL_CORRUPT';
  return isInvalid(error) || error instanceof Refusal;
}

/** Whether a value was rejected, as for its size or depth. */
export function isInvalid(error: unknown): boolean {
  return isError(error) && (error.name === 'TypeError' || error.name === 'RangeError');
}

/** What a caller finds the receipt of a request by. */
function nameOf({ id, requestId, key }: SagaRequest): RequestOutcome {
  return { requestId, key: key === undefined ? undefined : [id, key] };
}

function missOf(error: unknown): Miss | undefined {
  if (error instanceof Refusal) return error.hasEnded ? 'ended' : undefined;
  return error instanceof SagaError && error.code === 'SAGA_NOT_FOUND' ? 'absent' : undefined;
}

function reasonOf(cause: unknown): RefusalReason {
  const code = cause instanceof SagaError ? cause.code : 'SAGA_NOT_POSSIBLE';
  return { code, reason: recorded(cause).message };
}
