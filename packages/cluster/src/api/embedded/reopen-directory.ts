/**
 * Lets one process open a directory again, as it does when a dev server reloads the module that
 * calls `openCluster`, or when a framework evaluates that module once per route.
 *
 * The later call gets the member that is open. Closing it and opening another would suit a reload,
 * but it cannot be told from a second evaluation whose predecessor is still in use.
 *
 * Every call first tries to open the directory, so its lock decides whether it is in use. A path
 * does not: the directory may have been deleted or replaced since it was opened.
 */
import { sharedByCopies } from '@ds/internal';
import type { MemberHandle } from '../../interfaces/cluster.ts';
import { noteReload } from '../../services/module-reloads.ts';

type Options = Readonly<Record<string, unknown>>;

/** Both by the absolute path of the directory. */
interface Registry {
  readonly open: Map<string, { readonly member: MemberHandle; readonly options: Options }>;
  /** The last open or close, which never rejects. */
  readonly turns: Map<string, Promise<void>>;
}

const registry = sharedByCopies<Registry>('cluster/members', () => ({
  open: new Map(),
  turns: new Map(),
}));

const IN_USE = ['STORAGE_LOCKED', 'WS_TRANSPORT_PORT_IN_USE'];
const GUIDE = 'docs/processes.md in @ds/cluster';

/** Resolves with the result of `open`, or with the member that this process has open at `path`. */
export function openOrShare(
  path: string,
  options: Options,
  open: () => Promise<MemberHandle>,
): Promise<MemberHandle> {
  const opening = (registry.turns.get(path) ?? Promise.resolve()).then(open).then(
    (member) => register(path, options, member),
    (error) => share(path, options, error),
  );
  holdTurn(path, opening);
  return opening;
}

function holdTurn(path: string, work: Promise<unknown>): void {
  const turn = Promise.allSettled([registry.turns.get(path), work]).then(() => {
    if (registry.turns.get(path) === turn) registry.turns.delete(path);
  });
  registry.turns.set(path, turn);
}

function register(path: string, options: Options, member: MemberHandle): MemberHandle {
  registry.open.set(path, { member, options });
  const close = member.close.bind(member);
  member.close = () => {
    const closing = close();
    if (registry.open.get(path)?.member !== member) return closing;
    registry.open.delete(path);
    holdTurn(path, closing);
    return closing;
  };
  return member;
}

function share(path: string, options: Options, error: Error & { code?: string }): MemberHandle {
  if (!IN_USE.includes(error?.code ?? '')) throw error;
  const known = registry.open.get(path);
  if (known === undefined) {
    const advice = `A member runs in one process; for several workers of PM2 or node:cluster, see ${GUIDE}`;
    throw reworded(error, `${error.message.replace(/\.$/, '')}. ${advice}`);
  }
  const differing = Object.keys({ ...known.options, ...options }).filter(
    (name) => comparable(name, known.options) !== comparable(name, options),
  );
  if (differing.length > 0) {
    const cause = `${path} is already open in this process, with another value of ${differing.join(', ')}`;
    throw reworded(
      error,
      `${cause}; close that member first, or restart the process. See ${GUIDE}`,
    );
  }
  noteReload(known.member);
  return known.member;
}

/** Functions are new in each evaluation of a module, so only the names of `merges` count. */
function comparable(name: string, options: Options): unknown {
  const value = options[name];
  if (name === 'directory' || name === 'onProblem') return undefined;
  if (name === 'transport') return value;
  return JSON.stringify(name === 'merges' ? Object.keys(value ?? {}) : value);
}

/** Keeps the class, the code and the fields. Node prints the stack, which repeats the message. */
function reworded(error: Error, message: string): Error {
  const stack = error.stack?.replace(error.message, () => message);
  return Object.assign(error, { message, stack });
}
