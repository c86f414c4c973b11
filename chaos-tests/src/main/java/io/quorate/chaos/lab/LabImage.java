package io.quorate.chaos.lab;

import java.util.concurrent.Future;
import org.testcontainers.images.builder.ImageFromDockerfile;

/**
 * Builds the lab's container image: the product image from {@code deploy/image/build}, plus the tools for fault
 * injection. These are a packet filter, a fake clock for individual processes, and a relay for clients.
 */
final class LabImage {
    private static final String PRODUCT = System.getProperty("chaos.image", "quorate:dev");
    /**
     * The image name, which differs for each product image, because two concurrent runs may test different versions.
     */
    private static final String NAME = "quorate-lab:" + PRODUCT.replaceAll("^quorate:|[^A-Za-z0-9_.-]", "");

    private LabImage() {}

    static Future<String> build() {
        return new ImageFromDockerfile(NAME, false)
                .withDockerfileFromBuilder(file -> file.from(PRODUCT)
                        .user("root")
                        .run("apt-get update -qq && apt-get install -y -qq --no-install-recommends"
                                + " iptables iproute2 libfaketime procps socat && rm -rf /var/lib/apt/lists/*")
                        .build());
    }
}
