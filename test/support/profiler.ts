import { writeFile } from 'node:fs/promises'
import { Session } from 'node:inspector/promises'

/** Profile a process for a while. Unlike `node --cpu-prof`, this leaves out the start of the process. */
export interface ProfilerMethods {
  startProfile: (args: null) => Promise<void>
  /** Writes the profile, a `.cpuprofile` file, to the path. */
  endProfile: (args: { path: string }) => Promise<void>
}

let session: Session | undefined

export const profilerMethods: ProfilerMethods = {
  startProfile: async () => {
    session = new Session()
    session.connect()
    await session.post('Profiler.enable')
    await session.post('Profiler.start')
  },
  endProfile: async ({ path }) => {
    if (session === undefined) throw new Error('Call startProfile first')
    const { profile } = await session.post('Profiler.stop')
    session.disconnect()
    session = undefined
    await writeFile(path, JSON.stringify(profile))
  }
}
