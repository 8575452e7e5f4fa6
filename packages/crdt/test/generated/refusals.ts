/** Runs an assignment, and returns whether a list has refused it for lack of identified items. */
export function isRefused(assign: () => unknown): boolean {
  try {
    assign();
    return false;
  } catch (error) {
    if (error instanceof TypeError && error.message.startsWith('cannot assign to ')) return true;
    throw error;
  }
}
