package io.quorate.agent.pki;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** Encodes values in DER (ITU-T X.690). It supports only the types that certificates need. */
final class Der {
    private static final int SEQUENCE = 0x30;
    private static final int SET = 0x31;
    private static final int BOOLEAN = 0x01;
    private static final int INTEGER = 0x02;
    private static final int BIT_STRING = 0x03;
    private static final int OCTET_STRING = 0x04;
    private static final int OBJECT_IDENTIFIER = 0x06;
    private static final int UTF8_STRING = 0x0C;
    private static final int UTC_TIME = 0x17;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int CONTEXT = 0x80;
    private static final int CONSTRUCTED = 0x20;

    /** From this year on, dates are encoded with a four-digit year (RFC 5280, section 4.1.2.5). */
    private static final int FIRST_YEAR_IN_FOUR_DIGITS = 2050;

    private static final int LONG_LENGTH = 0x80;
    private static final int BYTE = 0xFF;
    private static final int SEVEN_BITS = 0x7F;

    private Der() {}

    static byte[] sequence(byte[]... parts) {
        return value(SEQUENCE, parts);
    }

    static byte[] set(byte[]... parts) {
        return value(SET, parts);
    }

    static byte[] isTrue() {
        return value(BOOLEAN, new byte[] {(byte) BYTE});
    }

    static byte[] integer(BigInteger number) {
        return value(INTEGER, number.toByteArray());
    }

    static byte[] octets(byte[] content) {
        return value(OCTET_STRING, content);
    }

    static byte[] utf8(String text) {
        return value(UTF8_STRING, text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Encodes a bit string.
     *
     * @param unused the number of unused bits at the end
     */
    static byte[] bits(int unused, byte[] content) {
        return value(BIT_STRING, new byte[] {(byte) unused}, content);
    }

    static byte[] time(Instant moment) {
        int year = moment.atOffset(ZoneOffset.UTC).getYear();
        boolean isLate = year >= FIRST_YEAR_IN_FOUR_DIGITS;
        String text = DateTimeFormatter.ofPattern((isLate ? "yyyy" : "yy") + "MMddHHmmss'Z'", Locale.ROOT)
                .withZone(ZoneOffset.UTC)
                .format(moment);
        return value(isLate ? GENERALIZED_TIME : UTC_TIME, text.getBytes(StandardCharsets.US_ASCII));
    }

    /**
     * Encodes an object identifier.
     *
     * @param dotted the identifier in dotted notation, such as {@code 2.5.29.17}
     */
    static byte[] identifier(String dotted) {
        String[] numbers = dotted.split("\\.", -1);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.write(40 * Integer.parseInt(numbers[0]) + Integer.parseInt(numbers[1]));
        for (int i = 2; i < numbers.length; i++) {
            int number = Integer.parseInt(numbers[i]);
            for (int shift = 28; shift > 0; shift -= 7) {
                if (number >>> shift != 0) {
                    bytes.write((number >>> shift & SEVEN_BITS) | LONG_LENGTH);
                }
            }
            bytes.write(number & SEVEN_BITS);
        }
        return value(OBJECT_IDENTIFIER, bytes.toByteArray());
    }

    /** Encodes an implicitly tagged value, whose tag replaces that of the content. */
    static byte[] implicit(int number, byte[] content) {
        return value(CONTEXT | number, content);
    }

    /** Encodes an explicitly tagged value, which wraps the encoded content. */
    static byte[] explicit(int number, byte[] content) {
        return value(CONTEXT | CONSTRUCTED | number, content);
    }

    private static byte[] value(int tag, byte[]... parts) {
        int length = 0;
        for (byte[] part : parts) {
            length += part.length;
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(length + 4);
        bytes.write(tag);
        if (length < LONG_LENGTH) {
            bytes.write(length);
        } else {
            byte[] digits = BigInteger.valueOf(length).toByteArray();
            int first = digits[0] == 0 ? 1 : 0;
            bytes.write(LONG_LENGTH | digits.length - first);
            bytes.write(digits, first, digits.length - first);
        }
        for (byte[] part : parts) {
            bytes.writeBytes(part);
        }
        return bytes.toByteArray();
    }
}
