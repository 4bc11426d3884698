/** Removes the invisible characters that come with text copied from web pages and chats, and the space around it. */
export const visible = (text: string): string => text.replace(/[\u00ad\u200b\u200e\u200f\u2060\ufeff]/g, '').trim()

/** The host in a URL, in "host:port" or in "[IPv6]", without a final dot. A prefix keeps its length. */
export function hostIn(text: string): string {
  const host = visible(text).replace(/^[a-z]+:\/\/(?:[^/@]*@)?([^/?#]+).*$/i, '$1')
  return host
    .replace(/^\[([\da-f:.]+)\](:\d+)?$/i, '$1')
    .replace(/^([^:]+\.[^:]+):\d+$/, '$1')
    .replace(/([^.])\.$/, '$1')
}
