// Figures and names as people read them.
import type { Member } from "./state";

const WHOLE = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const SHORT = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const LIST = new Intl.ListFormat("en-GB");

export const whole = (value: number): string => WHOLE.format(value);
export const short = (value: number): string => SHORT.format(value);

export function counted(count: number, noun: string): string {
  return `${whole(count)} ${noun}${count === 1 ? "" : "s"}`;
}

export function bytes(count: number | null): string {
  if (count === null) return "unknown";
  if (count < 1024) return `${count} B`;
  const power = Math.floor(Math.log2(count) / 10);
  return `${(count / 1024 ** power).toFixed(1)} ${"KMGTPE"[power - 1]}iB`;
}

export function latency(us: number): string {
  const rounded = Number(us.toPrecision(2));
  if (rounded < 1e3) return `${rounded} µs`;
  return rounded < 1e6 ? `${rounded / 1e3} ms` : `${rounded / 1e6} s`;
}

export function duration(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  if (seconds < 120) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 120) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} days`;
}

export function ago(ms: number): string {
  return ms < 3000 ? "just now" : `${duration(ms)} ago`;
}

export function moment(unixMs: number): string {
  return new Date(unixMs).toISOString().replace(/T(.{8}).*/, " $1 UTC");
}

export const nameOf = (member: Member): string => member.name || member.endpoint;

export function namesOf(members: Member[]): string {
  return members.length > 3 ? `${members.length} members` : LIST.format(members.map(nameOf));
}
