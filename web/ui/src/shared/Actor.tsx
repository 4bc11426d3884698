/** An actor as people know it. `name` is what the API returns beside the id (`actorName`, `authorName`). */
export function actorText(id?: string, name?: string): string {
  if (name === 'bootstrap') return 'token bootstrap' // the first token, whose name would read like a person's
  if (name) return name
  if (!id) return 'Meridian'
  return id.replace(/^(user|oidc)\//, '').replace(/^(node|drill|rule|token)\//, '$1 ')
}

/** Shows an actor by name, with the id on hover. */
export function Actor({ id, name }: { id?: string; name?: string }) {
  return <span title={id}>{actorText(id, name)}</span>
}
