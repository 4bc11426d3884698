import { useServers } from '../api/servers'
import { targetText } from './kinds'

/** The target of a control, as people name it. */
export const TargetName = ({ target }: { target: string }) => targetText(target, useServers())

/** A text from the API, with servers in place of the IDs of endpoints. */
export const WithServers = ({ text }: { text: string }) => useServers().inText(text)
