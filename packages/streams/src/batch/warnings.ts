/** Bounds a job's warnings, so that the repetitions of one do not hide another. */

const MAX_WARNINGS = 20;

export class Warnings {
  readonly #kept: { readonly text: string; readonly kind: string }[] = [];

  /** Once the list is full, the first warning of a kind replaces the last repetition of another. */
  readonly add = (text: string): void => {
    const kept = this.#kept;
    // The kind is the text without its file, numbers and quotations.
    const kind = text.replace(/^.*?: |\d+|'.*'/gs, '');
    if (kept.length === MAX_WARNINGS) {
      const kinds = kept.map((each) => each.kind);
      if (kinds.includes(kind)) return;
      const repeated = kinds.findLastIndex((each, at) => kinds.indexOf(each) < at);
      if (repeated < 0) return;
      kept.splice(repeated, 1);
    }
    if (!kept.some((each) => each.text === text)) kept.push({ text, kind });
  };

  list(): string[] {
    return this.#kept.map(({ text }) => text);
  }
}
