/** Invalid input. The message gives the position, the cause and the remedy. */
export class InputError extends Error {
  override readonly name = 'InputError';
}
