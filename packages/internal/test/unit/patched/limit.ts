export const isAllowed = (count: number): boolean => count < 3;
