declare module 'virtual:world' {
  const world: { sphere: string; grid: string; countries: { code: string; name: string; d: string }[] }
  export default world
}
declare module 'virtual:clouds' {
  const clouds: Record<string, string>
  export default clouds
}
declare module 'virtual:theme.css'

declare module 'punycode/punycode.es6.js' {
  export function toASCII(name: string): string
  export function toUnicode(name: string): string
}
