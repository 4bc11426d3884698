/** Reports whether a certificate has at most the given days left, and at most a quarter of its lifetime if that is known. */
export function renewalOverdue(issued: string | undefined, expires: string, now: number, days: number): boolean {
  const end = Date.parse(expires)
  const lifetime = issued ? Math.max(0, end - Date.parse(issued)) : Infinity
  return end - now <= Math.min(days * 86_400_000, lifetime / 4)
}
