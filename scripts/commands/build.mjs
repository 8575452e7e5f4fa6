// `npm run build`: builds every package and app through turbo. Its arguments are turbo's.
import { turbo } from '../setup/build.mjs';

/**
 * @param {string[]} args such as `--filter=@ds/raft` or `--force`
 * @returns {Promise<number>} the exit code
 */
export async function run(args) {
  const { code } = await turbo('build', args, (text) => process.stdout.write(text));
  return code;
}
