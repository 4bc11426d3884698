/** Joins the addresses of one server by "+", as the API wants them. People also separate them by commas or spaces. */
export const joined = (typed: string): string =>
  typed
    .split(/[\s,+]+/)
    .filter(Boolean)
    .join('+')
