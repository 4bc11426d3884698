import { weightedBy } from './sources'
import { Time } from './Time'

interface Props {
  sources: readonly string[] | undefined
  at: number // when the shares were read; 0 while the previous ones stand in
}

/** Names the sources of the clients' weights. Counts of traffic move without any change, so they come with their age. */
export function Estimated({ sources, at }: Props) {
  const counted = sources?.some((source) => source !== 'population')
  return (
    <>
      {weightedBy(sources)}
      {counted && at > 0 && (
        <>
          , as of <Time at={at} />
        </>
      )}
    </>
  )
}
