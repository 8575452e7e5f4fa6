/** The operations of the administration protocol on tokens and the audit log. */
import { arrayOf, checkOptions, type Fields, name, required, text } from '@ds/internal';
import type { WaitOptions } from '../../interfaces/cluster.ts';
import { accessControls } from '../../member/access/access-control.ts';
import type { Operation } from './cluster-operations.ts';
import { ClusterTokens, type TokenInfo, type Tokens } from './tokens.ts';

type OfToken = { name: string };
type OfGrants = OfToken & { grants: readonly string[] };

export interface AccessOperations {
  tokens: Operation<object, TokenInfo[]>;
  /** Results in the token. */
  'create-token': Operation<OfGrants, string>;
  grant: Operation<OfGrants, TokenInfo>;
  ungrant: Operation<OfGrants, TokenInfo>;
  'revoke-token': Operation<OfToken, void>;
  /** Emits the entries of this member. */
  audit: Operation<object, void>;
}

const TOKEN: Fields<OfToken> = { name: required(name) };
const GRANTS: Fields<OfGrants> = { ...TOKEN, grants: required(arrayOf(text)) };

function onTokens<Arguments, Result>(
  fields: Fields<Arguments>,
  run: (tokens: Tokens, given: Arguments, options: WaitOptions) => Promise<Result>,
): Operation<Arguments, Result> {
  return async (given, { cluster, actor = {}, signal }) =>
    run(new ClusterTokens(cluster, actor), checkOptions('the request', given, fields), { signal });
}

export const ACCESS_OPERATIONS: AccessOperations = {
  tokens: onTokens<object, TokenInfo[]>({}, (tokens, _, options) => tokens.list(options)),
  'create-token': onTokens(GRANTS, (tokens, given: OfGrants, options) =>
    tokens.create(given.name, given.grants, options),
  ),
  grant: onTokens(GRANTS, (tokens, given: OfGrants, options) =>
    tokens.grant(given.name, given.grants, options),
  ),
  ungrant: onTokens(GRANTS, (tokens, given: OfGrants, options) =>
    tokens.ungrant(given.name, given.grants, options),
  ),
  'revoke-token': onTokens(TOKEN, (tokens, given: OfToken, options) =>
    tokens.revoke(given.name, options),
  ),
  async audit(_, { cluster, emit }) {
    for (const entry of accessControls.get(cluster)!.parts.audit.read()) await emit(entry);
  },
};

/** They change nothing, record themselves, or are one of many steps of a recorded operation. */
const UNRECORDED = new Set([
  ...Object.keys(ACCESS_OPERATIONS),
  ...['status', 'list', 'get', 'scan', 'lost-writes', 'check-objects-restore'],
  ...['query', 'count', 'broker', 'import'],
]);
/** The arguments that name what is changed. The others may hold values. */
const SUBJECTS = [
  ...['store', 'member', 'shard', 'key', 'definition', 'changes'],
  ...['force', 'repair', 'acceptDataLoss', 'voter'],
];

/** What the audit log says about a request. Undefined if it is not recorded. */
export function describeRequest(operation: string, given: unknown): string | undefined {
  if (UNRECORDED.has(operation)) return undefined;
  const subjects = Object.entries(Object(given)).filter(([field]) => SUBJECTS.includes(field));
  // A backup lists the names of its stores, and a restore their plans.
  const { stores } = Object(given);
  if (Array.isArray(stores)) subjects.push(['stores', stores.map((each) => each?.name ?? each)]);
  return `request ${operation} ${JSON.stringify(Object.fromEntries(subjects))}`;
}
