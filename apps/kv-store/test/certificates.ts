/** Issues certificates with openssl and a private CA, as an operator would. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';

export class Authority {
  readonly #directory: string;

  constructor(directory: string) {
    mkdirSync(directory, { recursive: true });
    this.#directory = directory;
    this.#openssl(`req -x509 ${KEY} -days 30 -subj /CN=authority -keyout ca.key -out ca.crt`);
  }

  get file(): string {
    return join(this.#directory, 'ca.crt');
  }

  /** Makes `NAME.crt` and `NAME.key` for 127.0.0.1, or replaces them. */
  issue(name: string): { readonly cert: string; readonly key: string; readonly ca: string } {
    const address = '-addext subjectAltName=IP:127.0.0.1';
    const signed = `-CA ca.crt -CAkey ca.key -days 7 -subj /CN=${name} ${address}`;
    this.#openssl(`req -x509 ${KEY} ${signed} -keyout new.key -out new.crt`);
    const file = (ending: string): string => join(this.#directory, `${name}.${ending}`);
    for (const ending of ['key', 'crt']) {
      renameSync(join(this.#directory, `new.${ending}`), file(ending));
    }
    return { cert: file('crt'), key: file('key'), ca: this.file };
  }

  #openssl(command: string): void {
    execFileSync('openssl', command.split(' '), { cwd: this.#directory, stdio: 'pipe' });
  }
}

const KEY = '-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes';
