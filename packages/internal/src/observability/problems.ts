import { invokeSafely } from '../concurrency/safe-callback.ts';

/**
 * Returns the function through which a component reports a condition that needs an operator: to the
 * user's `onProblem`, whose failure never reaches the component, or else to the console.
 * @param who the package, as in `@ds/saga`
 */
export function problemReporter(
  who: string,
  onProblem: ((problem: string) => unknown) | undefined,
): (problem: string) => void {
  return (problem) =>
    onProblem
      ? invokeSafely(`${who}: onProblem`, onProblem, problem)
      : console.warn(`${who}: ${problem}`);
}
