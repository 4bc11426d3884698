export type Show = 'then' | 'now' | 'moved'

export interface Question {
  name?: string
  type?: string
  client?: string
  assume?: string[]
  draft?: string
  show?: Show // what the map is coloured by
}
