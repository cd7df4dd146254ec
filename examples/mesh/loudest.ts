import { defineGossip } from 'nitrostate/mesh'

/**
 * A gossip protocol in which every member learns the highest number. It runs unchanged in Node, in a web page and in
 * the simulator.
 */
export const loudest = defineGossip({
  name: 'loudest',
  version: 1,
  start: () => 0,
  joined: (mesh, member) => mesh.send(member, mesh.state),
  message(mesh, from, heard: number) {
    if (heard <= mesh.state) return
    mesh.state = heard
    mesh.tell(heard, { except: from })
  },
})
