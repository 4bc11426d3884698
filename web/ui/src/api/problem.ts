import type { components } from './schema.gen'

export type Problem = components['schemas']['Problem']

/** A call that was refused, or that got no answer. */
export class Refusal extends Error {
  constructor(readonly problem: Problem) {
    super(problem.detail)
    this.name = 'Refusal'
  }
}

/** The problem in an answer, or one made of its status when it has none. */
export function readProblem(body: unknown, response: Response): Problem {
  if (body && typeof body === 'object' && 'kind' in body && 'detail' in body) return body as Problem
  return {
    type: 'about:blank', title: response.statusText || 'Request failed', status: response.status, kind: 'unknown',
    detail: `The node returned ${response.status} ${response.statusText}.`,
  }
}

/** Whether another try may succeed: the node did not respond, or was busy. */
export const isTransient = (err: unknown) => [0, 429, 503].includes(problemOf(err).status)

/** What went wrong, as a problem, whatever was thrown. */
export function problemOf(err: unknown): Problem {
  if (err instanceof Refusal) return err.problem
  return { type: 'about:blank', title: 'Something went wrong', status: 0, kind: 'internal', detail: err instanceof Error ? err.message : String(err) }
}
