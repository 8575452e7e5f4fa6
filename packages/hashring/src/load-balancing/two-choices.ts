/**
 * Power of two choices: picks the less loaded of two random nodes. It balances almost as well as
 * comparing all nodes, and independent clients do not herd onto the same node.
 *
 * Source: M. Mitzenmacher, "The Power of Two Choices in Randomized Load Balancing", 2001.
 */
import { callable } from '@ds/internal';
import type { IsOut } from '../view.ts';
import { Balancer, type BalancerOptions, load } from './balancer.ts';

/** Options of {@link TwoChoices}. */
export interface TwoChoicesOptions extends BalancerOptions {
  /** A number in [0, 1). @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** Chooses the less loaded of two random nodes, which stops independent clients from herding. */
export class TwoChoices extends Balancer<TwoChoicesOptions> {
  constructor(options: TwoChoicesOptions) {
    super('TwoChoices', options, { random: callable });
  }

  protected choose(isOut: IsOut): number {
    const { random = Math.random } = this.options;
    const open = [...this.servers.keys()].filter((node) => !isOut(node));
    const draw = (): number => open.splice(Math.floor(random() * open.length), 1)[0] ?? -1;
    const one = draw();
    const other = draw();
    if (other < 0) return one;
    return load(this.servers[other]!) < load(this.servers[one]!) ? other : one;
  }
}
