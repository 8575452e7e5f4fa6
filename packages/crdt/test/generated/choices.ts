import { drawInteger, drawOne, type Random, seededRandom } from '@ds/sim';

const FIRST_IDEOGRAPH = 0x4e00;

/** The seeded choices of one generated program. */
export class Choices {
  readonly random: Random;
  #serial = 0;

  constructor(seed: number) {
    this.random = seededRandom(seed, 'program');
  }

  /** An integer from 0 to `most`. */
  upTo(most: number): number {
    return drawInteger(this.random, 0, most);
  }

  oneIn(count: number): boolean {
    return this.upTo(count - 1) === 0;
  }

  of<T>(items: readonly T[]): T {
    return drawOne(this.random, items);
  }

  several<T>(least: number, most: number, make: () => T): T[] {
    return Array.from({ length: least + this.upTo(most - least) }, make);
  }

  /** A number above all earlier ones. */
  serial(): number {
    return ++this.#serial;
  }

  /** A few characters, of which no other word has the last, so that it survives any split. */
  word(): string {
    const start = this.of(['a', 'bc', 'é', 'def ']);
    const serial = this.serial();
    return `${start}${serial}`.slice(0, -1) + String.fromCharCode(FIRST_IDEOGRAPH + serial);
  }
}

/** Returns the unique character of each word in a text. */
export function wordsIn(text: string): string[] {
  return text.match(/\p{Ideographic}/gu) ?? [];
}
