/**
 * Gives every evaluation of a module (module-reloads.ts) the same sagas, with the newest definitions.
 *
 * Invariant: the opens, redefinitions and closes of one journal's sagas take turns.
 */
import { sharedByCopies } from '@ds/internal';
import { openSagas, type Sagas, type SagasOptions } from '@ds/saga';
import { redefineSagas } from '@ds/saga/internal';
import type { ClusterHandle } from '../interfaces/cluster.ts';
import { isOpenedAgain } from './module-reloads.ts';
import { adopt } from './open-service.ts';
import type { ServiceContext } from './service-context.ts';

type Settings = Pick<SagasOptions, (typeof SETTINGS)[number]>;

interface Slot {
  open?: { readonly sagas: Sagas<never>; readonly settings: Settings } | undefined;
  /** Never rejects, because each turn reports to its own caller. */
  lastTurn: Promise<unknown>;
}

const SETTINGS = ['leaseMs', 'maxRunning', 'retentionMs'] as const;

/** By journal handle, which the cluster replaces if the caller closes it. */
const slots = /* @__PURE__ */ sharedByCopies('cluster/sagas', () => new WeakMap<object, Slot>());

function inTurn<T>(slot: Slot, work: () => Promise<T>): Promise<T> {
  const result = slot.lastTurn.then(work);
  slot.lastTurn = Promise.allSettled([result]);
  return result;
}

export function openOrShareSagas(
  cluster: ClusterHandle,
  context: ServiceContext,
  definitions: SagasOptions['sagas'],
  settings: Settings,
): Promise<Sagas<never>> {
  const { journal } = cluster;
  const { clock, random, onProblem } = context;
  const slot = slots.getOrInsertComputed(journal, () => ({ lastTurn: Promise.resolve() }));
  return inTurn(slot, async () => {
    const { open } = slot;
    // A module that is evaluated once and opens its sagas twice gets the error of `openSagas`.
    if (open && isOpenedAgain(cluster)) {
      await redefineSagas(open.sagas, definitions);
      for (const name of SETTINGS) {
        if (settings[name] === undefined || settings[name] === open.settings[name]) continue;
        const cause = `the sagas are already open, so ${name} ${settings[name]} is not applied`;
        onProblem(`openSagas: ${cause}; close them first, or restart the process`);
      }
      return open.sagas;
    }
    const ports = { journal, clock, random, onProblem };
    const sagas = await openSagas({ ...settings, ...ports, sagas: definitions });
    const close = sagas.close.bind(sagas);
    let isClosing = false;
    const closeNow: typeof close = async (options) => {
      const forget = (): void => {
        if (slot.open?.sagas === sagas) slot.open = undefined;
      };
      isClosing = true;
      try {
        await close(options);
        forget();
      } catch (error) {
        // An aborted close has closed the sagas too, unlike one with an invalid option.
        if (Object(error).unconfirmed !== undefined) forget();
        throw error;
      } finally {
        isClosing = false;
      }
    };
    // The signal of a second call must reach the first, which has the turn.
    sagas.close = (options = {}) =>
      isClosing ? close(options) : inTurn(slot, () => closeNow(options));
    slot.open = { sagas, settings };
    return sagas;
  }).then((sagas) => (context.open.has(sagas) ? sagas : adopt(context, sagas)));
}
