import { a as AsyncLimiter, o as Decision } from "./policy-17Qlyxx-.js";
interface CustomFallback extends AsyncLimiter {
    peek(key: string, cost?: number): Decision | Promise<Decision>;
}
type WhenUnavailable = "local" | "deny" | "allow" | CustomFallback;
type WhenAway = "alone" | "refuse" | "allow" | CustomFallback;
export { WhenUnavailable as n, WhenAway as t };
