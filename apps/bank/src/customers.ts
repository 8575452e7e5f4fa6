/** The load: customers who send random transfers, and repeat each one until it is answered. */
import { randomInt } from 'node:crypto';
import { DemoError } from '@ds/demo';
import { ACCOUNTS, type Answer } from './audit.ts';
import type { Members } from './members.ts';

const CUSTOMERS = 8;
/** Large enough that some accounts run out of money. */
const MAX_AMOUNT = 60;

export class Customers {
  readonly answers: Answer[] = [];
  /** The transfers that were sent again, because the customer did not learn the outcome. */
  repeated = 0;
  readonly #members: Members;
  #lastId = 0;
  #isStopping = false;

  constructor(members: Members) {
    this.#members = members;
  }

  /**
   * Resolves after `stop`, when every transfer has been answered.
   * @param perSecond the mean rate, unless the bank is slower: a customer waits for each answer
   */
  async run(perSecond: number): Promise<void> {
    const meanIntervalMs = (1_000 * CUSTOMERS) / perSecond;
    const customer = async (): Promise<void> => {
      while (!this.#isStopping) {
        await Promise.all([
          this.#transfer(),
          this.#members.sleep(2 * meanIntervalMs * Math.random()),
        ]);
      }
    };
    await Promise.all(Array.from({ length: CUSTOMERS }, customer));
  }

  stop(): void {
    this.#isStopping = true;
  }

  async #transfer(): Promise<void> {
    const payer = randomInt(ACCOUNTS.length);
    const payee = (payer + randomInt(1, ACCOUNTS.length)) % ACCOUNTS.length;
    const [id, from, to] = [`t${++this.#lastId}`, ACCOUNTS[payer]!, ACCOUNTS[payee]!];
    const amount = randomInt(1, MAX_AMOUNT + 1);
    const path = `/transfers?id=${id}&from=${from}&to=${to}&amount=${amount}`;
    await this.#members.request('bank', path, { method: 'POST' }, (status, body, attempt) => {
      if (status !== 200 && status !== 409) {
        throw new DemoError(`POST ${path} was answered with ${status}: ${body}`);
      }
      this.answers.push({ id, from, to, amount, outcome: JSON.parse(body).outcome });
      if (attempt > 1) this.repeated += 1;
    });
  }
}
