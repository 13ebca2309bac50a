/** The images of ZooKeeper that tests and the bench run. Plain JavaScript, because the bench is not compiled. */

/** The newest 3.9 that `bin/setup` builds. */
export const BUILT_IMAGE = 'zkd/zookeeper:3.9';

/**
 * The image under test. `ZKD_TEST_IMAGE` names another one of ZooKeeper 3.9 or later, such as the official image, so a
 * test must not assume its name, its labels or its release.
 */
export const IMAGE = process.env['ZKD_TEST_IMAGE'] || BUILT_IMAGE;

/** For what ZooKeeper 3.10 cannot do: a downgrade, and the removal of the client addresses from the server list. */
export const IMAGE_3_9 = /:3\.9\b/.test(IMAGE) ? IMAGE : BUILT_IMAGE;

/** The previous minor release, for upgrades and for behaviour that differs. */
export const IMAGE_3_8 = 'zkd/zookeeper:3.8';

/** For bugs of ZooKeeper 3.9.3. */
export const IMAGE_3_9_3 = 'zkd/zookeeper:3.9.3';

/**
 * Returns the image of 3.8 for that release, and otherwise the image under test.
 *
 * @param {string} release
 * @returns {string}
 */
export const imageOf = (release) => (release === '3.8' ? IMAGE_3_8 : IMAGE);
