/** Turns every error at a point into one that names the point. */
import { SimulationError } from '../errors.ts';
import { takeTurn } from '../kernel/scheduler.ts';
import { Violation } from './oracle.ts';

/**
 * Runs `meet` and returns its result. The host gets a turn, too.
 * @throws {SimulationError} `SIM_ENGINE_BROKEN` when it rejects, or never settles; the message ends
 *   with the point
 */
export async function checkAtPoint<P extends { readonly seed: number }, R>(
  point: P,
  run: (point: P) => Promise<R>,
): Promise<R> {
  // After all promises have had their turns, nothing can wake code that still waits.
  const over = takeTurn();
  const stuck = over.then(() => {
    throw new Violation('it waits for ever');
  });
  try {
    return await Promise.race([run(point), stuck]);
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const message = `${reason} at ${JSON.stringify(point)}`;
    throw new SimulationError('SIM_ENGINE_BROKEN', message, { seed: point.seed, cause });
  } finally {
    await over;
  }
}
