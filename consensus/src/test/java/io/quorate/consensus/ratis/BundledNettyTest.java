package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Properties;
import java.util.jar.JarFile;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.junit.jupiter.api.Test;

class BundledNettyTest {
    @Test
    void the_manual_names_the_netty_version_that_ratis_includes() throws Exception {
        Path jar = Path.of(Channel.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        Properties versions = new Properties();
        try (JarFile file = new JarFile(jar.toFile())) {
            versions.load(file.getInputStream(file.getEntry("META-INF/io.netty.versions.properties")));
        }
        String thirdparty = String.valueOf(jar.getFileName()).replaceAll("^ratis-thirdparty-misc-|\\.jar$", "");

        assertThat(Path.of("../deploy/docs/secure/security.md"))
                .content()
                .contains("`ratis-thirdparty-misc` " + thirdparty + " contains Netty "
                        + versions.getProperty("netty-codec-http2.version") + ".");
    }
}
