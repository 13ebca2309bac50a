/** Names the default image of ZooKeeper, and the label of the images that can replace it. */

export const DEFAULT_IMAGE = 'zookeeper:3.9';

/** `bin/setup` puts this label on the images it builds; the value is the ZooKeeper version. */
export const IMAGE_VERSION_LABEL = 'zkd.zookeeper.version';
