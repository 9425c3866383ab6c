causeway_fuzz(enrolment_topics SOURCE enrolment_fuzz.cc DEPS gateway_dialect)
