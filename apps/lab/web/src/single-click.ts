/** A click handler for a control that toggles. The second click of a double click would revert the first. */
export function onSingleClick(act: () => void): (event: MouseEvent) => void {
  return ({ detail: clicks }) => {
    if (clicks <= 1) act();
  };
}
